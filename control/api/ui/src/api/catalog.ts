// Services and nodes, followed by cursor: after the first answer the agent sends what has changed.
import { applyChanges, keyOf } from "../model/catalog";
import type {
  Changes,
  Instance,
  NodeDetail,
  NodeSummary,
  ServiceSummary,
  Summary,
} from "../model/catalog";
import * as dump from "../model/dump";
import { setClock } from "../state/clock";
import { ApiError, apiUrl, call } from "./client";
import { polled, waitAfter, type ReadContext, type Source } from "./sources";

interface Head {
  Cursor: string;
  Now: number;
  Leader: boolean;
  Full?: boolean;
  Filtered?: boolean;
}

function followed<Answer, T>(
  path: string,
  apply: (answer: Answer, last?: T) => T,
  fromDump: (nodes: dump.DumpedNode[]) => T,
): Source<T> {
  const fallback = polled("internal/ui/nodes", 5000, {
    parse: (text) => fromDump(JSON.parse(text)),
  });

  async function read({ last, signal }: ReadContext<T>) {
    const query = { cursor: last?.cursor, wait: waitAfter(last) };
    const answer = await call<Head & Answer>(path, { query, signal });
    setClock(answer.Now);
    return {
      value: apply(answer, last?.value),
      cursor: answer.Cursor,
      pauseMs: 500,
      lacksLeader: !answer.Leader,
      isFiltered: answer.Full === false ? last?.isFiltered : answer.Filtered,
    };
  }

  return {
    key: apiUrl(path, {}),
    read: (context) =>
      read(context).catch(async (error: ApiError) => {
        if (error.status !== 404 && error.status !== 501) throw error;
        return { ...(await fallback.read(context)), cursor: undefined };
      }),
  };
}

const update = <T extends Summary>(changes: Changes<T>, rows: T[] = []) =>
  applyChanges(rows, changes);

export const services = () =>
  followed("lictor/services", update<ServiceSummary>, dump.serviceSummaries);

const SEARCHED_NODES_MAX = 4;

/** For each word of a search that could name a node, the services on that node. */
export const servicesOnNodes = (search: string): Source<[node: string, Set<string>][]> => ({
  key: apiUrl("catalog/node-services", { search }),
  async read({ signal }) {
    const value: [string, Set<string>][] = [];
    for (const word of search.match(/\w[\w.-]*/g)?.slice(0, SEARCHED_NODES_MAX) ?? []) {
      const answer = await call<{ Services: { Service: string }[] | null } | null>(
        `catalog/node-services/${word}`,
        { query: { stale: "" }, signal },
      );
      value.push([word, new Set(answer?.Services?.map(({ Service }) => keyOf(Service)))]);
    }
    return { value, pauseMs: 10_000 };
  },
});

export const nodes = () => followed("lictor/nodes", update<NodeSummary>, dump.nodeSummaries);

export const service = (name: string) =>
  followed(
    `lictor/service/${encodeURIComponent(name)}`,
    (answer: { Instances: Instance[] }) => answer.Instances,
    (all) => dump.instancesByService(all).get(keyOf(name)) ?? [],
  );

export const node = (name: string) =>
  followed(
    `lictor/node/${encodeURIComponent(name)}`,
    (answer: NodeDetail) => answer,
    (all) => dump.nodeDetail(all.find(({ Node }) => keyOf(Node) === keyOf(name))),
  );
