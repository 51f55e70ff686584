// The answers of /v1/lictor/ made from Consul's dump of nodes, for servers that lack them:
// those of an older release during an upgrade, or Consul's in another datacenter.
import type {
  Check,
  Instance,
  Node,
  NodeDetail,
  NodeSummary,
  ServiceSummary,
  Worst,
} from "./catalog";
import { keyOf } from "./catalog";
import { byStatus, tally, worstOf } from "./health";

export interface DumpedNode extends Omit<Node, "Name" | "Status"> {
  Node: string;
  Services: Omit<Instance, "Node" | "Status" | "Checks">[] | null;
  Checks: (Check & { ServiceID: string })[] | null;
}

const checksOf = (node: DumpedNode, serviceID: string) =>
  (node.Checks ?? []).filter((check) => check.ServiceID === serviceID);

function instancesOn(node: DumpedNode, inherited: Check[]): Instance[] {
  return (node.Services ?? []).map((service) => {
    const Checks = [...checksOf(node, service.ID), ...inherited];
    return {
      ...service,
      Node: node.Node,
      Address: service.Address || node.Address,
      Tags: service.Tags ?? [],
      Checks,
      Status: worstOf(tally(Checks)),
    };
  });
}

function worstAmong(
  owners: { Node: string; Service?: string; Checks: Check[] }[],
): Worst | undefined {
  return owners
    .flatMap(({ Node, Service, Checks }) =>
      Checks.map((check) => ({ ...check, Node, Service: check.OfNode ? undefined : Service })),
    )
    .filter((check) => check.Status !== "passing")
    .sort(byStatus)[0];
}

export function instancesByService(dump: DumpedNode[]): Map<string, Instance[]> {
  const services = new Map<string, Instance[]>();
  for (const node of dump) {
    const inherited = checksOf(node, "").map((check) => ({ ...check, OfNode: true }));
    for (const instance of instancesOn(node, inherited)) {
      const key = keyOf(instance.Service);
      if (!services.has(key)) services.set(key, []);
      services.get(key)?.push(instance);
    }
  }
  return services;
}

export const serviceSummaries = (dump: DumpedNode[]): ServiceSummary[] =>
  [...instancesByService(dump)].map(([key, instances]) => {
    const troubled = instances.filter((instance) => instance.Status !== "passing");
    const isOwnTrouble = (check: Check) => !check.OfNode && check.Status !== "passing";
    return {
      ...tally(instances),
      Name: instances[0]?.Service ?? key,
      Own: troubled.filter((instance) => instance.Checks.some(isOwnTrouble)).length,
      Tags: [...new Set(instances.flatMap((instance) => instance.Tags))],
      Nodes: [...new Set(instances.map((instance) => instance.Node))],
      BadNodes: new Set(troubled.map((instance) => instance.Node)).size,
      Worst: worstAmong(troubled),
    };
  });

export function nodeDetail(node: DumpedNode | undefined): NodeDetail {
  if (!node) return { Node: null, Checks: [], Instances: [] };
  const Checks = checksOf(node, "");
  return {
    Node: { ...node, Name: node.Node, Status: worstOf(tally(Checks)) },
    Checks,
    Instances: instancesOn(node, []),
  };
}

export const nodeSummaries = (dump: DumpedNode[]): NodeSummary[] =>
  dump.map((node) => {
    const { Checks, Instances } = nodeDetail(node);
    return {
      ...tally(Instances),
      Name: node.Node,
      Address: node.Address,
      Status: worstOf(tally(Checks)),
      Worst: worstAmong([{ Node: node.Node, Checks }, ...Instances]),
    };
  });
