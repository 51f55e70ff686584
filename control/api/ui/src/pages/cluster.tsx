import { datacenters } from "../api/agent";
import { otherDatacenter, THIS_AGENT } from "../api/client";
import { useLive, useValue } from "../api/live";
import { polled } from "../api/sources";
import type { Status } from "../model/catalog";
import { compareText, figure, hostPort, plural } from "../model/format";
import { byStatus, verdict } from "../model/health";
import type { Route } from "../model/routes";
import { usePortion } from "../parts/disclosures";
import { Mark } from "../parts/icons";
import { Heading, Section, Table } from "../parts/layout";
import { Loaded, Problem, Skeleton } from "../parts/loaded";
import { href } from "../state/router";

interface Server {
  Name: string;
  Address: string;
  Version: string;
  Leader: boolean;
  Voter: boolean;
  Healthy: boolean;
  LastContact: string;
  LastIndex: number;
}

interface Autopilot {
  FailureTolerance: number;
  Servers: Server[] | null;
}

interface Member {
  Name: string;
  Addr: string;
  Port: number;
  Status: number;
  Tags: Record<string, string>;
}

const POLL_MS = 2000;

/** By Serf's numbers. */
const MEMBER_STATES: Record<number, [string, Status]> = {
  1: ["alive", "passing"],
  2: ["leaving", "warning"],
  3: ["left", "warning"],
  4: ["failed", "critical"],
};

const NodeLink = ({ name, status }: { name: string; status: Status }) => (
  <span class="title">
    <Mark status={status} />
    <a data-row href={href("node", name)}>
      {name}
    </a>
  </span>
);

function serverCells(server: Server) {
  const role = server.Voter ? "Follower" : "Non-voter";
  return [
    <NodeLink name={server.Name} status={server.Healthy ? "passing" : "critical"} />,
    server.Leader ? <strong>Leader</strong> : role,
    server.Address,
    server.Version,
    server.Leader
      ? ""
      : server.LastContact.replace(/\.\d+/, "").replace(/(\d)([a-zµ]+)/g, "$1 $2 "),
    figure(server.LastIndex),
  ];
}

function WithLeader({ address }: { address: string }) {
  // An unhealthy cluster is reported with status 429.
  const { reading, error } = useLive(
    polled<Autopilot>("operator/autopilot/health", POLL_MS, { accept: 429 }),
  );
  if (!reading && !error) return <Skeleton />;
  const servers = [...(reading?.value.Servers ?? [])].sort((a, b) => compareText(a.Name, b.Name));
  if (servers.length === 0)
    return (
      <div>
        <Heading title="The cluster has a leader">It is at {address}.</Heading>
        <Problem error={error} />
      </div>
    );
  const failing = servers.filter((server) => !server.Healthy).length;
  const tolerance = reading?.value.FailureTolerance;
  return (
    <div>
      <Heading title={verdict({ Critical: failing, Passing: servers.length - failing }, "server")}>
        {servers.find((server) => server.Leader)?.Name ?? address} leads.{" "}
        {tolerance ? plural(tolerance, "server") : "No server"} may fail without stopping writes.
      </Heading>
      <Table
        label="Servers"
        head={["Server", "Role", "Address", "API version", "Last contact", "Log index"]}
        rows={servers.map(serverCells)}
      />
    </div>
  );
}

function WithoutLeader() {
  const voters = useValue(polled<string[]>("status/peers", POLL_MS)) ?? [];
  return (
    <Heading title="The cluster has no leader" status="critical">
      Nothing can be written until one is elected.
      {voters.length > 0 &&
        ` That takes ${Math.floor(voters.length / 2) + 1} of these servers: ${voters.join(", ")}.`}
    </Heading>
  );
}

/** Lictor gossips the version of Consul that it stands in for: "1.16.4:lictor". */
function versionOf(build = ""): string {
  const [version, revision] = build.split(":");
  return `${version} (${revision?.startsWith("lictor") ? "Lictor" : "Consul"})`;
}

function Members() {
  const members = (useValue(polled<Member[]>("agent/members", POLL_MS)) ?? []).map((member) => {
    const [state, Status] = MEMBER_STATES[member.Status] ?? ["unknown", "warning"];
    return { ...member, state, Status };
  });
  const [portion, more] = usePortion(
    members.sort((a, b) => byStatus(a, b) || compareText(a.Name, b.Name)),
  );
  if (members.length === 0) return null;
  return (
    <Section title={plural(members.length, "member")}>
      <Table
        label="Members"
        head={["Member", "Role", "Gossip address", "API version", "State"]}
        rows={portion.map(({ Name, Status, Tags, Addr, Port, state }) => [
          <NodeLink name={Name} status={Status} />,
          Tags.role === "consul" ? "Server" : "Client",
          hostPort(Addr, Port),
          versionOf(Tags.build),
          state,
        ])}
      />
      {more}
    </Section>
  );
}

interface Self {
  Config: { NodeName: string };
  Stats: { build: { lictor: string } };
}

function Release() {
  const self = useValue(polled<Self>("agent/self", 5000, THIS_AGENT));
  if (!self) return null;
  return (
    <p class="dim">
      This agent, {self.Config.NodeName}, runs Lictor {self.Stats.build.lictor}.
    </p>
  );
}

export function Cluster({ datacenter }: Route) {
  const known = useValue(datacenters()) ?? [datacenter];
  return (
    <Loaded live={useLive(polled<string>("status/leader", POLL_MS))} what="the cluster">
      {(leader) => (
        <div class="stack">
          {leader ? <WithLeader address={leader} /> : <WithoutLeader />}
          {!otherDatacenter() && <Members />}
          <Release />
          <Section title={plural(known.length, "datacenter")}>
            <div class="actions">
              {known.map((name) => (
                <a
                  class="button"
                  href={href("cluster", "", name)}
                  aria-current={name === datacenter}
                >
                  {name}
                </a>
              ))}
            </div>
          </Section>
        </div>
      )}
    </Loaded>
  );
}
