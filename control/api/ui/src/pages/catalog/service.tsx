import * as catalog from "../../api/catalog";
import { useLive } from "../../api/live";
import { conditionOf, tally, type Condition } from "../../model/health";
import type { Route } from "../../model/routes";
import { Columns, Heading, type Trail } from "../../parts/layout";
import { Loaded, MaybeHidden } from "../../parts/loaded";
import { href } from "../../state/router";
import { InDns } from "./in-dns";
import { Instances, Verdict } from "./instances";

const SUMMARIES: Partial<Record<Condition, string>> = { down: "Down. ", degraded: "Degraded. " };

export function ServicePage({ name, instance }: Route) {
  const trail: Trail = [["Services", href("services")]];
  return (
    <Loaded live={useLive(catalog.service(name))} what="this service">
      {(instances) =>
        instances.length === 0 ? (
          <>
            <Heading title={name} trail={trail}>
              This service has no instances.
            </Heading>
            <MaybeHidden />
          </>
        ) : (
          <>
            <Heading title={name} trail={trail} status={conditionOf(tally(instances))}>
              {SUMMARIES[conditionOf(tally(instances))]}
              <Verdict
                items={instances}
                checks={instances.flatMap(({ Checks }) => Checks)}
                noun="instance"
              />
            </Heading>
            <Columns side={<InDns service={name} instances={instances} />}>
              <Instances instances={instances} of="service" linked={instance} />
            </Columns>
          </>
        )
      }
    </Loaded>
  );
}
