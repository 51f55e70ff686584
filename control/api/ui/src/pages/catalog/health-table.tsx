// The list that services and nodes share: what is broken, why, where, since when.
import { useMemo } from "preact/hooks";
import { servicesOnNodes } from "../../api/catalog";
import { useValue } from "../../api/live";
import { keyOf, type Counts } from "../../model/catalog";
import { figure } from "../../model/format";
import { STATUS_WORDS, STATUSES, tally, total } from "../../model/health";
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
      <Mark status={row.Status} />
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
  counts: Required<Counts>;
  chosen: string;
  onChange: (status: string) => void;
}

function StatusFilter({ counts, chosen, onChange }: FilterProps) {
  const countOf = { critical: counts.Critical, warning: counts.Warning, passing: counts.Passing };
  return (
    <div class="tabs" role="group" aria-label="Status">
      <button aria-pressed={!chosen} onClick={() => onChange("")}>
        All <span class="dim">{figure(total(counts))}</span>
      </button>
      {STATUSES.map((status) => (
        <button
          class={countOf[status] ? undefined : "none"}
          aria-pressed={chosen.includes(status)}
          onClick={() => onChange(chosen === status ? "" : status)}
        >
          <Mark status={status} label="" />
          <span class="word">{STATUS_WORDS[status]}</span>{" "}
          <span class="dim">{figure(countOf[status])}</span>
        </button>
      ))}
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
  searchLabel: string;
  head: { name: string; healthy: string; why: string; where: string };
}

export function HealthTable({ rows, searchLabel, head }: HealthTableProps) {
  const [query, setQuery] = useParameter("filter");
  const [status, setStatus] = useParameter("status");
  const matching = useMatching(rows, query);
  const found = useMemo(
    () => (status ? matching.filter((row) => status.includes(row.Status)) : matching),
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
        <StatusFilter counts={tally(matching)} chosen={status} onChange={setStatus} />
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
