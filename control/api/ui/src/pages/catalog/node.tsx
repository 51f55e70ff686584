import * as catalog from "../../api/catalog";
import { useLive, useValue } from "../../api/live";
import { LIST, polled } from "../../api/sources";
import type { Node } from "../../model/catalog";
import { plural } from "../../model/format";
import { tally, verdict } from "../../model/health";
import type { Route } from "../../model/routes";
import { Disclosures } from "../../parts/disclosures";
import { Card, Columns, Facts, Heading, Section, type Trail } from "../../parts/layout";
import { Loaded, MaybeHidden } from "../../parts/loaded";
import { href } from "../../state/router";
import { sessionItem, type Session } from "../more/sessions";
import { Dig } from "./in-dns";
import { Checks, Instances, Verdict } from "./instances";

function About({ node }: { node: Node }) {
  const others = Object.entries(node.TaggedAddresses ?? {}).filter(
    ([, address]) => address !== node.Address,
  );
  return (
    <>
      <Card title="Node">
        <Facts of={{ Address: node.Address, ...Object.fromEntries(others), ID: node.ID }} />
        <Dig prefix={`${node.Name}.node`} type={node.Address.includes(":") ? "AAAA" : "A"} />
      </Card>
      {Object.values(node.Meta ?? {}).some(Boolean) && (
        <Card title="Metadata">
          <Facts of={node.Meta} />
        </Card>
      )}
    </>
  );
}

export function NodePage({ name }: Route) {
  const live = useLive(catalog.node(name));
  const sessions =
    useValue(polled<Session[]>(`session/node/${encodeURIComponent(name)}`, 5000, LIST)) ?? [];
  const trail: Trail = [["Nodes", href("nodes")]];
  return (
    <Loaded live={live} what="this node">
      {({ Node, Checks: checks, Instances: instances }) =>
        !Node ? (
          <>
            <Heading title={name} trail={trail}>
              There is no such node.
            </Heading>
            <MaybeHidden />
          </>
        ) : (
          <>
            <Heading title={Node.Name} trail={trail} status={Node.Status}>
              <Verdict items={checks} checks={checks} noun="node check" />
              {Node.Status === "critical" &&
                instances.length > 0 &&
                ` That takes ${plural(instances.length, "instance")} out of DNS.`}
              {Node.Status === "passing" && ` ${verdict(tally(instances), "instance")}.`}
            </Heading>
            <Columns side={<About node={Node} />}>
              {checks.length > 0 && (
                <Card title="Checks">
                  <Checks checks={checks.map((check) => ({ ...check, OfNode: false }))} />
                </Card>
              )}
              {instances.length > 0 && (
                <Section
                  title={Node.Status === "passing" ? "Instances" : "Instances, by their own checks"}
                >
                  <Instances instances={instances} of="node" />
                </Section>
              )}
              {sessions.length > 0 && (
                <Section title="Sessions">
                  <Disclosures items={sessions.map(sessionItem)} />
                </Section>
              )}
            </Columns>
          </>
        )
      }
    </Loaded>
  );
}
