// Keys go by /v1/kv/; those that do not fit a path, by transactions of one operation.
import { encodeKey, fitsPath } from "../model/routes";
import { toArray, type Bytes } from "../model/value";
import { ApiError, call, remove } from "./client";
import { blocking, LIST, polled } from "./sources";

export interface Entry {
  bytes: Bytes;
  version: number;
  /** In decimal: flags have 64 bits, of which a number would keep 53. */
  flags: string;
  session?: string;
}

interface Pair {
  Key: string;
  Value: string | null;
  ModifyIndex: number;
  Session?: string;
}

const POLL_MS = 2000;

const pathOf = (key: string) => `kv/${encodeKey(key)}`;

function entryOf([pair]: Pair[], text: string): Entry | null {
  if (!pair?.ModifyIndex) return null;
  return {
    bytes: atob(pair.Value ?? ""),
    version: pair.ModifyIndex,
    flags: /"Flags":\s*(\d+)/.exec(text)?.[1] ?? "0",
    session: pair.Session,
  };
}

interface Outcome {
  Results: { KV: Pair }[] | null;
  Errors: { What: string }[] | null;
}

const transaction = (operation: object, flags = "0") => ({
  method: "PUT" as const,
  body: `[{"KV":{"Flags":${flags},${JSON.stringify(operation).slice(1)}}]`,
  accept: 409,
});

function pairsOf({ Results, Errors }: Outcome): Pair[] {
  const error = Errors?.[0]?.What;
  if (error) throw new ApiError(error.startsWith("Permission denied") ? 403 : 409, error);
  return (Results ?? []).map(({ KV }) => KV);
}

const readBy = <T>(operation: object, parse: (pairs: Pair[], text: string) => T) =>
  polled("txn", POLL_MS, {
    ...transaction(operation),
    parse: (text) => parse(pairsOf(JSON.parse(text)), text),
  });

async function writeBy(operation: object, flags?: string): Promise<boolean> {
  const outcome = await call<Outcome>("txn", transaction(operation, flags));
  if (outcome.Errors?.[0]?.What.endsWith("index is stale")) return false;
  pairsOf(outcome);
  return true;
}

export const entry = (key: string) =>
  fitsPath(key)
    ? blocking(pathOf(key), { ...LIST, parse: (text) => entryOf(LIST.parse(text), text) })
    : readBy({ Verb: "get-or-empty", Key: key }, entryOf);

const childrenOf = (prefix: string, pairs: Pair[]) => [
  ...new Set(pairs.map(({ Key }) => prefix + Key.slice(prefix.length).replace(/\/.*/s, "/"))),
];

export const folder = (prefix: string) =>
  fitsPath(prefix)
    ? polled<string[]>(pathOf(prefix), POLL_MS, { ...LIST, query: { keys: "", separator: "/" } })
    : readBy({ Verb: "get-tree", Key: prefix }, (pairs) => childrenOf(prefix, pairs));

/** Check-and-set: false when the key is no longer as `over` has it. */
export function save(key: string, bytes: Bytes, over: Entry | null): Promise<boolean> {
  const { version: cas = 0, flags } = over ?? {};
  return fitsPath(key)
    ? call(pathOf(key), { method: "PUT", body: toArray(bytes), query: { cas, flags } })
    : writeBy({ Verb: "cas", Key: key, Value: btoa(bytes), Index: cas }, flags);
}

export const deleteKey = (key: string, version: number) =>
  fitsPath(key)
    ? remove(pathOf(key), { cas: version })
    : writeBy({ Verb: "delete-cas", Key: key, Index: version });

export const deleteFolder = (prefix: string) =>
  fitsPath(prefix)
    ? remove(pathOf(prefix), { recurse: "" })
    : writeBy({ Verb: "delete-tree", Key: prefix });
