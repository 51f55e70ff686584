// The answer of /v1/lictor/workers.

/** One value a second, the oldest first. */
export type Series = number[];

export interface Worker {
  Name: string;
  Answered: Series;
  Slow: Series;
  Busy: Series;
  Rcodes: Record<string, Series>;
  Types: Record<string, Series>;
  Drops: Record<string, Series>;
  Totals: { Answered: number; Slow: number; Drops: Record<string, number> };
}

export interface Report {
  Node: string;
  Workers: Worker[];
  SlowPath: Record<string, Series>;
  Ports: {
    Name: string;
    Driver: string;
    Listen: { Address: string; Port: number }[];
    /** The names of those that poll it. */
    Workers: string[];
    Up: boolean;
    Losses: number;
    Problem?: string;
    Conflict?: string;
  }[];
  Interfaces?: { Name: string; XDP: boolean; Reason?: string }[];
  TCP: { Connections: number; Answered: number };
  Table: { Entries: number; MemoryBytes: number; HugePages: boolean; Commits: number };
}

const DROP_WORDS: Record<string, string> = {
  short: "too short",
  client_rate: "client's rate limit",
  response_rate: "response rate limit",
  frame_not_for_us: "for other hosts",
  frame_unknown_ethertype: "neither IP nor ARP",
  frame_unhandled: "other port or protocol",
};

export const dropWords = (reason: string) => DROP_WORDS[reason] ?? reason.replaceAll("_", " ");

const SLOW_WORDS: Record<string, string> = {
  recursor: "names for recursors",
  other_datacenter: "other datacenters",
  prepared_query: "query templates and failover",
  mesh: "names of the mesh",
  stale: "catalog too stale",
  alias: "addresses that are names",
};

export const slowWords = (reason: string) => SLOW_WORDS[reason] ?? reason.replaceAll("_", " ");

/** Every Ethernet carries such frames; they are nobody's lost questions. */
const isBackground = (reason: string) =>
  reason === "frame_not_for_us" || reason === "frame_unknown_ethertype";

export const lossesOf = (worker: Worker) =>
  Object.entries(worker.Drops).filter(([reason]) => !isBackground(reason));

export const SECONDS = 120;

export const sum = (values: number[]) => values.reduce((a, b) => a + b, 0);

export const latest = (series: Series) => series.at(-1) ?? 0;

export type Named = [name: string, series: Series];

/** Second by second; all series end now. */
export const addSeries = (all: Series[]): Series =>
  Array.from({ length: Math.max(0, ...all.map((series) => series.length)) }, (_, i) =>
    sum(all.map((series) => series.at(-1 - i) ?? 0)),
  ).reverse();

/** Each name's series over all workers. The order is fixed, so that colours stay with names. */
export function seriesByName(workers: Record<string, Series>[]): Named[] {
  const names = new Set(workers.flatMap((worker) => Object.keys(worker)));
  return [...names].map((name) => [name, addSeries(workers.map((worker) => worker[name] ?? []))]);
}

/** The sum for each name over all workers and seconds, the largest first. */
export function sumByName(workers: Record<string, Series>[]): [string, number][] {
  const sums = new Map<string, number>();
  for (const [name, series] of workers.flatMap((worker) => Object.entries(worker))) {
    sums.set(name, (sums.get(name) ?? 0) + sum(series));
  }
  return [...sums].sort((a, b) => b[1] - a[1]);
}
