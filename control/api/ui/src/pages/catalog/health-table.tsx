// The list that services and nodes share: what is broken, why, where, since when.
import { useMemo } from "preact/hooks";
import { servicesOnNodes } from "../../api/catalog";
import { useValue } from "../../api/live";
import { keyOf } from "../../model/catalog";
import { figure } from "../../model/format";
import { CONDITION_WORDS, type Condition } from "../../model/health";
import { search } from "../../model/lists";
import { foldByNode, type Row } from "../../model/rows";
import { Age, HealthBar } from "../../parts/figures";
import { Mark } from "../../parts/icons";
import { LongList } from "../../parts/long-list";
import { NoMatch, Search } from "../../parts/search";
import { href, useParameter } from "../../state/router";

const cells = (row: Row) => (
  <>
    <div role="cell" class="name">
      <Mark status={row.condition} />
      <a data-row href={href(row.page, row.name)} title={`${row.label}\n${row.why}`}>
        {row.label}
      </a>
    </div>
    <div role="cell" class="healthy">
      <HealthBar counts={row.counts} />
    </div>
    <div role="cell" class={row.Status === "passing" ? "why dim" : "why"}>
      {row.why}
    </div>
    <div role="cell" class="where">
      {row.where}
    </div>
    <div role="cell" class="since">
      {row.since && <Age since={row.since} />}
    </div>
  </>
);

interface FilterProps {
  rows: Row[];
  conditions: Condition[];
  chosen: string;
  onChange: (status: string) => void;
}

function StatusFilter({ rows, conditions, chosen, onChange }: FilterProps) {
  return (
    <div class="tabs" role="group" aria-label="Status">
      <button aria-pressed={!chosen} onClick={() => onChange("")}>
        All <span class="dim">{figure(rows.length)}</span>
      </button>
      {conditions.map((condition) => {
        const count = rows.filter((row) => row.condition === condition).length;
        const isFailing = condition === "down" || condition === "degraded";
        return (
          <button
            class={count ? undefined : "none"}
            aria-pressed={chosen.includes(condition) || (isFailing && chosen.includes("critical"))}
            onClick={() => onChange(chosen === condition ? "" : condition)}
          >
            <Mark status={condition} label="" />
            <span class="word">{CONDITION_WORDS[condition]}</span>{" "}
            <span class="dim">{figure(count)}</span>
          </button>
        );
      })}
    </div>
  );
}

/** A row names only its first nodes, so the catalog is asked about the others. */
function useMatching(rows: Row[], query: string): Row[] {
  const hosts = useValue(servicesOnNodes(rows.some((row) => row.hasMoreNodes) ? query : ""));
  const nodesOf = (row: Row) =>
    hosts?.flatMap(([node, services]) => (services.has(keyOf(row.name)) ? node : [])) ?? [];
  const termsOf = (row: Row) => [row.terms(), ...(row.hasMoreNodes ? nodesOf(row) : [])].join(" ");
  return useMemo(() => search(rows, query, termsOf), [rows, query, hosts]);
}

interface HealthTableProps {
  rows: Row[];
  conditions: Condition[];
  searchLabel: string;
  head: { name: string; healthy: string; why: string; where: string };
}

export function HealthTable({ rows, conditions, searchLabel, head }: HealthTableProps) {
  const [query, setQuery] = useParameter("filter");
  const [status, setStatus] = useParameter("status");
  const matching = useMatching(rows, query);
  const found = useMemo(
    () =>
      status
        ? matching.filter((row) => status.includes(row.Status) || status.includes(row.condition))
        : matching,
    [matching, status],
  );
  const listed = useMemo(() => (found === rows ? foldByNode(rows) : found), [found]);

  function reset() {
    setQuery("");
    setStatus("");
  }
  return (
    <>
      <div class="toolbar">
        <Search label={searchLabel} query={query} found={found.length} onChange={setQuery} />
        <StatusFilter
          rows={matching}
          conditions={conditions}
          chosen={status}
          onChange={setStatus}
        />
      </div>
      {listed.length === 0 ? (
        <NoMatch query={query} onReset={reset} />
      ) : (
        <div
          class="panel health-table"
          role="table"
          aria-label={`${head.name}s`}
          aria-rowcount={listed.length + 1}
        >
          <div role="row" class="head" aria-rowindex={1}>
            {Object.entries({ ...head, since: "Since" }).map(([column, label]) => (
              <div role="columnheader" class={column}>
                {label}
              </div>
            ))}
          </div>
          <LongList rows={listed} selection={`${status} ${query}`} cells={cells} />
        </div>
      )}
    </>
  );
}
