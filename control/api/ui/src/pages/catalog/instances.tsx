// Instances and their checks, for the pages of a service and of a node.
import { useRef } from "preact/hooks";
import type { Check, Instance, Status } from "../../model/catalog";
import { hostPort, plural } from "../../model/format";
import { byStatus, gist, statusSince, tally, verdict, worstOf } from "../../model/health";
import {
  groupAlike,
  instanceKey,
  troubledChecks,
  troubleOf,
  type Alike,
} from "../../model/instances";
import { keepOrder } from "../../model/lists";
import { Copy } from "../../parts/copy";
import { Disclosure, Disclosures, usePortion, type Item } from "../../parts/disclosures";
import { Age } from "../../parts/figures";
import { Mark } from "../../parts/icons";
import { href } from "../../state/router";

/** So few instances are all shown open. */
const FEW = 2;

/** "2 of 7 instances are failing, the first for 12 min." */
export function Verdict({
  items,
  checks,
  noun,
}: {
  items: { Status: Status }[];
  checks: Check[];
  noun: string;
}) {
  const counts = tally(items);
  const troubled = counts.Critical || counts.Warning;
  const since = troubled > 0 && statusSince(worstOf(counts), checks);
  return (
    <>
      {verdict(counts, noun)}
      {since && (
        <>
          , {troubled > 1 && "the first "}for <Age since={since} />
        </>
      )}
      .
    </>
  );
}

function CheckLine({ check }: { check: Check }) {
  const output = check.Output.trim();
  const isBrief = check.Status === "passing" && output.length < 80 && !output.includes("\n");
  return (
    <li class={check.Status}>
      <div class="check">
        <Mark status={check.Status} />
        <span>
          <strong title={check.CheckID}>{check.Name || check.CheckID}</strong>{" "}
          <span class="dim">
            {[check.OfNode && "on the node", isBrief && output, check.Notes]
              .filter(Boolean)
              .join(" · ")}
          </span>
        </span>
        {check.Since && <Age since={check.Since} />}
      </div>
      {output && !isBrief && <pre tabIndex={0}>{output}</pre>}
    </li>
  );
}

export function Checks({ checks }: { checks: Check[] }) {
  const order = useRef<string[]>([]);
  const ordered = keepOrder(order.current, [...checks].sort(byStatus), (check) => check.CheckID);
  order.current = ordered.map((check) => check.CheckID);
  if (checks.length === 0) return <p class="dim">No checks, so it counts as healthy.</p>;
  return (
    <ul class="checks">
      {ordered.map((check) => (
        <CheckLine key={check.CheckID} check={check} />
      ))}
    </ul>
  );
}

type Owner = "service" | "node";

function InstanceBody({ instance, of }: { instance: Instance; of: Owner }) {
  const { Node, Service, Address, Port, Tags, Meta, Weights } = instance;
  return (
    <>
      <Checks checks={instance.Checks} />
      <div class="toolbar">
        <ul class="chips" aria-label="Tags, metadata and weights">
          {Tags.map((tag) => (
            <li>
              <strong>{tag}</strong>
            </li>
          ))}
          {Object.entries(Meta ?? {}).map(([name, value]) => (
            <li>
              {name} <strong>{value}</strong>
            </li>
          ))}
          <li>
            weight <strong>{Weights.Passing}</strong>
            {Weights.Warning !== Weights.Passing && (
              <>
                , with a warning <strong>{Weights.Warning}</strong>
              </>
            )}
          </li>
        </ul>
        <div class="links">
          {of === "service" ? (
            <a href={href("node", Node)}>Node {Node}</a>
          ) : (
            <a href={href("service", Service)}>Service {Service}</a>
          )}
          <Copy text={hostPort(Address, Port)} label="Copy address" />
        </div>
      </div>
    </>
  );
}

const placeOf = (instance: Instance, of: Owner) =>
  of === "service" ? instance.Node : instance.Service;

function instanceItem(instance: Instance, of: Owner, isOneOfFew: boolean): Item {
  const since = statusSince(instance.Status, instance.Checks);
  return {
    key: instanceKey(instance),
    mark: <Mark status={instance.Status} />,
    title: instance.ID,
    notes: [hostPort(instance.Address, instance.Port), placeOf(instance, of)],
    end: since && <Age since={since} />,
    terms: instance.Tags.join(" "),
    startsOpen: instance.Status !== "passing" || isOneOfFew,
    body: () => <InstanceBody instance={instance} of={of} />,
  };
}

/** The first one's checks stand for all; each instance opens to show its own. */
function AlikeBody({ group, of }: { group: Alike; of: Owner }) {
  const [portion, more] = usePortion(group);
  return (
    <>
      <Checks checks={troubledChecks(group[0])} />
      <div class="panel disclosures">
        {portion.map((instance) => (
          <Disclosure
            key={instanceKey(instance)}
            item={{ ...instanceItem(instance, of, false), startsOpen: false }}
          />
        ))}
        {more}
      </div>
    </>
  );
}

function alikeItem(group: Alike, of: Owner): Item {
  const [first] = group;
  const [check] = troubledChecks(first);
  const since = statusSince(first.Status, group.flatMap(troubledChecks));
  const places = new Set(group.map((instance) => placeOf(instance, of)));
  return {
    key: troubleOf(first),
    mark: <Mark status={first.Status} />,
    title: `${plural(group.length, "instance")} ${first.Status === "critical" ? "fail" : "warn"} alike`,
    notes: [
      gist(check?.Output || check?.Name || "")
        .replace(/ \(.*|:.*|\n[^]*/, "")
        .slice(0, 80),
      places.size > 1
        ? plural(places.size, of === "service" ? "node" : "service")
        : placeOf(first, of),
    ],
    end: since && <Age since={since} />,
    terms: group
      .map((one) => [one.ID, one.Address, placeOf(one, of), ...one.Tags].join(" "))
      .join(" "),
    startsOpen: true,
    body: () => <AlikeBody group={group} of={of} />,
  };
}

export function Instances({
  instances,
  of,
  linked,
}: {
  instances: Instance[];
  of: Owner;
  linked?: string;
}) {
  const items = groupAlike(instances, linked).map((group) =>
    group.length > 1 ? alikeItem(group, of) : instanceItem(group[0], of, instances.length <= FEW),
  );
  return <Disclosures items={items} linked={linked} searchLabel="Search instances" />;
}
