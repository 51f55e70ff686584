import { encodeKey } from "../model/routes";
import { toArray, type Bytes } from "../model/value";
import { call, remove } from "./client";
import { blocking, LIST, polled } from "./sources";

export interface Entry {
  bytes: Bytes;
  version: number;
  /** In decimal: flags have 64 bits, of which a number would keep 53. */
  flags: string;
  session?: string;
}

const pathOf = (key: string) => `kv/${encodeKey(key)}`;

function parseEntry(text: string): Entry | null {
  if (text === "") return null;
  const [{ Value, ModifyIndex, Session }] = JSON.parse(text);
  return {
    bytes: atob(Value ?? ""),
    version: ModifyIndex,
    flags: /"Flags":\s*(\d+)/.exec(text)?.[1] ?? "0",
    session: Session,
  };
}

export const entry = (key: string) => blocking(pathOf(key), { accept: 404, parse: parseEntry });

export const folder = (prefix: string) =>
  polled<string[]>(pathOf(prefix), 2000, { ...LIST, query: { keys: "", separator: "/" } });

/** Check-and-set: false when the key is no longer as `over` has it. */
export const save = (key: string, bytes: Bytes, over: Entry | null) =>
  call<boolean>(pathOf(key), {
    method: "PUT",
    body: toArray(bytes),
    query: { cas: over?.version ?? 0, flags: over?.flags },
  });

export const deleteKey = (key: string, version: number) => remove(pathOf(key), { cas: version });

export const deleteFolder = (prefix: string) => remove(pathOf(prefix), { recurse: "" });
