// Ways to keep a value current. Browsers allow six connections to a host over all their tabs, so
// a page has one source that blocks, and polls the others.
import { apiUrl, request, type Options } from "./client";

export interface Reading<T> {
  value: T;
  /** What the next read waits on. */
  cursor?: string;
  pauseMs: number;
  lacksLeader?: boolean;
  /** ACLs have hidden a part of the value. */
  isFiltered?: boolean;
}

export interface ReadContext<T> {
  /** Without it, the read does not wait. */
  last?: Reading<T>;
  /** The read follows a write and has to show it. */
  mustBeFresh: boolean;
  signal: AbortSignal;
}

export interface Source<T> {
  key: string;
  read(context: ReadContext<T>): Promise<Reading<T>>;
}

interface SourceOptions<T> extends Options {
  parse?: (text: string) => T;
}

/** A 2 MB answer is asked for again 4 s later than a small one. */
const PAUSE_MS_PER_BYTE = 0.002;

/** Elections do not end a wait, so it is short. */
export const waitAfter = (last?: Reading<unknown>) => last && (last.lacksLeader ? "2s" : "10s");

/** Follows one of Consul's blocking queries. Its reads are stale, so that they need no leader. */
export function blocking<T>(
  path: string,
  { parse = JSON.parse, ...options }: SourceOptions<T> = {},
): Source<T> {
  return {
    key: apiUrl(path, options.query) + (options.body ?? ""),
    async read({ last, mustBeFresh, signal }) {
      const query = {
        stale: mustBeFresh ? undefined : "",
        index: last?.cursor,
        wait: waitAfter(last),
        ...options.query,
      };
      const { text, headers } = await request(path, { ...options, query, signal });
      return {
        value: parse(text),
        cursor: headers.get("X-Consul-Index") ?? undefined,
        pauseMs: 300 + text.length * PAUSE_MS_PER_BYTE,
        lacksLeader: headers.get("X-Consul-KnownLeader") === "false",
        isFiltered: headers.has("X-Consul-Results-Filtered-By-ACLs"),
      };
    },
  };
}

export function polled<T>(path: string, everyMs: number, options?: SourceOptions<T>): Source<T> {
  const { key, read } = blocking(path, options);
  return {
    key,
    async read(context) {
      const reading = await read({ ...context, last: undefined });
      return { ...reading, pauseMs: Math.max(everyMs, reading.pauseMs) };
    },
  };
}

/** For lists that Consul answers with null, or with 404 and no body, when they are empty. */
export const LIST = { accept: 404, parse: (text: string) => JSON.parse(text || "null") ?? [] };
