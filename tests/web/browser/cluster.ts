import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Agent, becomes, eventually } from "../harness/agent";
import { Tab } from "../harness/tab";

describe("three servers and a second datacenter", () => {
  const autopilot = {
    cleanup_dead_servers: false,
    last_contact_threshold: "10s",
    server_stabilization_time: "0s",
  };
  const server = (name: string, join: string[]) =>
    new Agent({
      node_name: name,
      bootstrap: false,
      bootstrap_expect: 3,
      retry_join: join,
      autopilot,
    });
  const first = server("lictor-1", []);
  const others = [server("lictor-2", [first.lan]), server("lictor-3", [first.lan])];
  const remote = new Agent({ datacenter: "dc2", node_name: "far", retry_join_wan: [first.wan] });
  const tab = new Tab([remote, ...others, first]);

  it("names the leader, and how many servers may fail", async () => {
    await becomes(() => first.ask("GET", "catalog/datacenters"), ["dc1", "dc2"]);
    await tab.go("dc1/overview/server-status", "All 3 servers are healthy");
    await tab.shows(/lictor-\d leads. 1 server may fail.*3 members.*2 datacenters/);
    await tab.shows(/lictor-1, runs Lictor \d/);
    await tab.inspect("cluster");
  });

  it("reads and writes in the other datacenter", async () => {
    await tab.go("dc1/nodes", "3 nodes");
    await tab.page.getByLabel("Datacenter").selectOption("dc2");
    await becomes(() => tab.texts("[data-row]"), ["far"]);
    await tab.go("dc2/services/consul", "consul");
    await tab.shows("consul.service.dc2.consul SRV");
    await tab.go("dc2/kv/create", "New key");
    await tab.submit("Create", { Name: "where", Value: "far" });
    await tab.heading("where");
    assert.equal(await remote.value("where"), "far");
  });

  it("still shows the catalog and the keys without a leader", async () => {
    await eventually(() => first.put("kv/kept", "1"));
    await tab.go("dc1/kv", "1 key");
    await Promise.all(others.map((agent) => agent.kill()));
    await tab.go("dc1/cluster", "The cluster has no leader");
    await tab.shows("That takes 2 of these servers");
    await tab.fits("no-leader");
    await tab.load("dc1/kv/kept/edit", "kept");
    await tab.shows("The cluster has no leader", ".outage");
    await tab.go("dc1/nodes", "3 nodes");
    await tab.shows("The cluster has no leader", ".outage");
  });

  it("keeps the last data while the agent is away, and goes on when it is back", async () => {
    await first.kill();
    await tab.shows(
      /^The agent does not answer. This is how it was at \d\d:\d\d:\d\d.$/,
      ".outage",
    );
    assert.equal((await tab.texts("[data-row]")).length, 3);
    await tab.inspect("away");
    await Promise.all([first, ...others].map((agent) => agent.start()));
    await eventually(() => first.put("catalog/register", { Node: "new", Address: "10.0.0.9" }));
    await tab.heading("4 nodes");
    await becomes(() => tab.texts(".outage"), []);
  });
});
