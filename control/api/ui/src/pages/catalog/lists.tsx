import { useMemo } from "preact/hooks";
import * as catalog from "../../api/catalog";
import { useLive, type Live } from "../../api/live";
import { shellWord } from "../../model/format";
import { SERVICE_CONDITIONS, servicesVerdict, STATUSES, tally, verdict } from "../../model/health";
import { nodeRow, serviceRow, worstFirst, type Row } from "../../model/rows";
import { Command } from "../../parts/copy";
import { Empty, Heading } from "../../parts/layout";
import { Loaded, MaybeHidden, refusalOf, Refused } from "../../parts/loaded";
import { HAS_ACLS } from "../../state/session";
import { HealthTable } from "./health-table";

function useRows<T>({ reading }: Live<T[]>, toRow: (summary: T) => Row): Row[] {
  return useMemo(() => worstFirst(reading?.value.map(toRow) ?? []), [reading?.value]);
}

/** Even a new cluster has a node and the service "consul": without rows, they are hidden or late. */
function NothingVisible({ what }: { what: string }) {
  if (!HAS_ACLS) return <Heading title={`No ${what} yet`} />;
  return (
    <Refused
      title={refusalOf(what)}
      reason="Nodes need node:read; their services need service:read as well."
    />
  );
}

function FirstService() {
  const header = HAS_ACLS ? ' -H "X-Consul-Token: $CONSUL_HTTP_TOKEN"' : "";
  const url = shellWord(`${location.origin}/v1/agent/service/register`);
  return (
    <Empty title="Register your first service">
      <p>It appears here and in DNS at once.</p>
      <Command line={`curl -X PUT${header} -d '{"Name": "web", "Port": 8080}' ${url}`} />
      <MaybeHidden />
    </Empty>
  );
}

export function Services() {
  const live = useLive(catalog.services());
  const rows = useRows(live, serviceRow);
  const isHealthy = rows[0]?.Status === "passing";
  const isNew =
    rows.length === 1 && rows[0]?.name === "consul" && isHealthy && !live.reading?.isFiltered;
  return (
    <Loaded live={live} what="services">
      {() =>
        rows.length === 0 ? (
          <NothingVisible what="services" />
        ) : (
          <>
            <Heading title={isNew ? "No services yet" : servicesVerdict(rows)} />
            {isNew ? (
              <FirstService />
            ) : (
              <HealthTable
                rows={rows}
                conditions={SERVICE_CONDITIONS}
                searchLabel="Search name, tag or node"
                head={{
                  name: "Service",
                  healthy: "Healthy",
                  why: isHealthy ? "Tags" : "Why, or tags",
                  where: "Where",
                }}
              />
            )}
          </>
        )
      }
    </Loaded>
  );
}

export function Nodes() {
  const live = useLive(catalog.nodes());
  const rows = useRows(live, nodeRow);
  return (
    <Loaded live={live} what="nodes">
      {() =>
        rows.length === 0 ? (
          <NothingVisible what="nodes" />
        ) : (
          <>
            <Heading title={verdict(tally(rows), "node")} />
            <HealthTable
              rows={rows}
              conditions={STATUSES}
              searchLabel="Search name, address or version"
              head={{ name: "Node", healthy: "Instances", why: "Detail", where: "Address" }}
            />
          </>
        )
      }
    </Loaded>
  );
}
