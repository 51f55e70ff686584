// The answers of /v1/lictor/. Times are Unix milliseconds; counts of zero are left out.

export type Status = "critical" | "warning" | "passing";

export interface Counts {
  Passing?: number;
  Warning?: number;
  Critical?: number;
}

export interface Worst {
  Status: Status;
  Name: string;
  Output: string;
  Node: string;
  /** Absent for a check of the node itself. */
  Service?: string;
  Since?: number;
}

/** A row of the list of services or of nodes. The counts are of instances. */
export interface Summary extends Counts {
  Name: string;
  Worst?: Worst;
}

export interface ServiceSummary extends Summary {
  Kind?: string;
  /** Instances with a check of their own that does not pass. */
  Own?: number;
  Tags?: string[];
  Nodes: string[];
  NodeCount?: number;
  BadNodes?: number;
}

export interface NodeSummary extends Summary {
  Address: string;
  Status: Status;
  Version?: string;
}

export interface Check {
  CheckID: string;
  Name: string;
  Status: Status;
  Output: string;
  Notes?: string;
  Since?: number;
  OfNode?: boolean;
}

export interface Instance {
  ID: string;
  Service: string;
  Node: string;
  Address: string;
  Port: number;
  Tags: string[];
  Meta: Record<string, string>;
  Weights: { Passing: number; Warning: number };
  Status: Status;
  Checks: Check[];
}

export interface Node {
  Name: string;
  ID: string;
  Address: string;
  TaggedAddresses: Record<string, string>;
  Meta: Record<string, string>;
  Status: Status;
}

export interface NodeDetail {
  Node: Node | null;
  Checks: Check[];
  Instances: Instance[];
}

export interface Changes<T> {
  Full: boolean;
  Rows: T[];
  Removed: string[];
}

/** The catalog ignores the case of ASCII letters, and of no others. */
export const keyOf = (name: string) => name.replace(/[A-Z]/g, (letter) => letter.toLowerCase());

/** Without changes the same array comes back, so that nothing is sorted or drawn again. */
export function applyChanges<T extends Summary>(rows: T[], changes: Changes<T>): T[] {
  if (changes.Full) return changes.Rows;
  const outdated = new Set([...changes.Removed, ...changes.Rows.map((row) => keyOf(row.Name))]);
  if (outdated.size === 0) return rows;
  return rows.filter((row) => !outdated.has(keyOf(row.Name))).concat(changes.Rows);
}
