// The lists of services and of nodes: what each row says, and in which order.
import type { Counts, NodeSummary, ServiceSummary, Status, Worst } from "./catalog";
import { compareText, figure, plural } from "./format";
import { byStatus, conditionOf, gist, symptomOf, worstOf, type Condition } from "./health";

export interface Row {
  key: string;
  label: string;
  /** Where the row leads. */
  page: "service" | "node";
  name: string;
  Status: Status;
  condition: Condition;
  counts: Counts;
  why: string;
  where: string;
  since?: number;
  /** The node whose check is a service's only trouble. */
  blamedNode?: string;
  /** Rows with the same trouble have the same. */
  cause?: string;
  /** What a search looks through. */
  terms: () => string;
  /** The service is on more nodes than `terms` names. */
  hasMoreNodes?: boolean;
}

/** From this many services that suffer only from the same node, one row stands for all. */
const FOLD_MIN = 4;

const andMore = (first = "", count = 1) =>
  count > 1 ? `${first} and ${figure(count - 1)} more` : first;

const causeOf = ({ Output, Name }: Worst) => gist(Output) || `${Name} (no output)`;

export function serviceRow(service: ServiceSummary): Row {
  const { Name, Worst, Nodes, Kind, Tags = [] } = service;
  const nodeCount = service.NodeCount ?? Nodes.length;
  const row: Row = {
    key: `service/${Name}`,
    label: Name,
    page: "service",
    name: Name,
    Status: worstOf(service),
    condition: conditionOf(service),
    counts: service,
    why: (Kind ? [Kind] : []).concat([...Tags].sort()).join(", "),
    where: nodeCount > 1 ? plural(nodeCount, "node") : (Nodes[0] ?? ""),
    terms: () => [Name, Kind, Worst?.Node, ...Tags, ...Nodes].join(" "),
    hasMoreNodes: nodeCount > Nodes.length,
  };
  if (!Worst) return row;
  return {
    ...row,
    why: (Worst.Service ? "" : "Node: ") + causeOf(Worst),
    where: andMore(Worst.Node, service.BadNodes),
    since: Worst.Since,
    blamedNode: service.Own ? undefined : Worst.Node,
    cause: service.Own ? symptomOf(Worst.Output) : `node/${Worst.Node}`,
  };
}

/** The agent counts a node's instances by their own checks, but none is healthier than its node. */
function countsOn(node: NodeSummary): Counts {
  const { Status, Passing = 0, Warning = 0, Critical = 0 } = node;
  if (Status === "critical") return { Critical: Passing + Warning + Critical };
  return Status === "warning" ? { Warning: Passing + Warning, Critical } : node;
}

export function nodeRow(node: NodeSummary): Row {
  const { Name, Worst, Address, Version, Status } = node;
  const trouble = Worst && (Worst.Service ? `${Worst.Service}: ` : "") + causeOf(Worst);
  return {
    key: `node/${Name}`,
    label: Name,
    page: "node",
    name: Name,
    Status,
    condition: Status,
    counts: countsOn(node),
    why: trouble ?? (Version ? `Version ${Version}` : ""),
    where: Address,
    since: Worst?.Since,
    terms: () => [Name, Address, Version].join(" "),
  };
}

const isDown = ({ counts }: Row) => !!counts.Critical && !counts.Passing && !counts.Warning;

/** By status; no instance left; own trouble before a node's; what broke last; by name. */
const byUrgency = (a: Row, b: Row) =>
  byStatus(a, b) ||
  Number(isDown(b)) - Number(isDown(a)) ||
  Number(!!a.blamedNode) - Number(!!b.blamedNode) ||
  Number(!a.counts.Critical) - Number(!b.counts.Critical) ||
  (b.since ?? 0) - (a.since ?? 0) ||
  compareText(a.label, b.label);

/** Within a status, the cause that hits most rows stands first, and its rows stand together. */
export function worstFirst(rows: Row[]): Row[] {
  const groups = new Map<string, [Row, ...Row[]]>();
  for (const row of [...rows].sort(byUrgency)) {
    const key = row.cause ? `${row.Status} ${row.cause}` : row.key;
    if (!groups.get(key)?.push(row)) groups.set(key, [row]);
  }
  return [...groups.values()].sort((a, b) => byStatus(a[0], b[0]) || b.length - a.length).flat();
}

function foldedRow(node: string, first: Row, group: Row[]): Row {
  const sum = (member: keyof Counts) => group.reduce((n, row) => n + (row.counts[member] ?? 0), 0);
  const down = group.filter(isDown).length;
  return {
    ...first,
    key: `node/${node}`,
    label: `${plural(group.length, "service")} on ${node}${down ? `, ${figure(down)} down` : ""}`,
    page: "node",
    name: node,
    where: node,
    counts: { Passing: sum("Passing"), Warning: sum("Warning"), Critical: sum("Critical") },
  };
}

/** Keeps one full disk from burying the list under all the services of its node. */
export function foldByNode(rows: Row[]): Row[] {
  const groups = new Map<string, Row[]>();
  for (const row of rows) {
    if (!row.blamedNode) continue;
    if (!groups.has(row.blamedNode)) groups.set(row.blamedNode, []);
    groups.get(row.blamedNode)?.push(row);
  }
  if (groups.size === 0) return rows;
  return rows.flatMap((row) => {
    const node = row.blamedNode ?? "";
    const group = groups.get(node) ?? [];
    if (group.length < FOLD_MIN) return row;
    return row === group[0] ? foldedRow(node, row, group) : [];
  });
}
