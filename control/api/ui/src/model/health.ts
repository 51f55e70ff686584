// What counts as worse, and how that is put into words.
import type { Check, Counts, Status } from "./catalog";
import { figure, plural } from "./format";

export const STATUSES: Status[] = ["critical", "warning", "passing"];

/** A failing service is down without a healthy instance, and degraded with one. */
export type Condition = Status | "down" | "degraded";

export const SERVICE_CONDITIONS: Condition[] = ["down", "degraded", "warning", "passing"];
export const CONDITION_WORDS = {
  down: "Down",
  degraded: "Degraded",
  critical: "Failing",
  warning: "Warning",
  passing: "Healthy",
};

export const byStatus = (a: { Status: Status }, b: { Status: Status }) =>
  STATUSES.indexOf(a.Status) - STATUSES.indexOf(b.Status);

export const total = ({ Passing = 0, Warning = 0, Critical = 0 }: Counts) =>
  Passing + Warning + Critical;

export function worstOf(counts: Counts): Status {
  if (counts.Critical) return "critical";
  return counts.Warning ? "warning" : "passing";
}

/** Instances with a warning count as healthy, as they do in DNS. */
export function conditionOf(counts: Counts): Condition {
  if (!counts.Critical) return worstOf(counts);
  return counts.Critical === total(counts) ? "down" : "degraded";
}

export function tally(items: { Status: Status }[]): Required<Counts> {
  const count = (status: Status) => items.filter((item) => item.Status === status).length;
  return { Passing: count("passing"), Warning: count("warning"), Critical: count("critical") };
}

/** Trouble begins with the first check that has it; health, with the last one that recovers. */
export function statusSince(status: Status, checks: Check[]): number | undefined {
  const times = checks.flatMap((check) => (check.Status === status && check.Since) || []);
  return times.sort((a, b) => a - b).at(status === "passing" ? -1 : 0);
}

/** "10 of 301 services are failing" */
export function verdict(counts: Counts, noun: string): string {
  const all = total(counts);
  const affected = counts.Critical || counts.Warning || all;
  const [one, many] = {
    critical: ["is failing", "are failing"],
    warning: ["has a warning", "have warnings"],
    passing: ["is healthy", "are healthy"],
  }[worstOf(counts)];
  if (all === 0) return `No ${noun}s`;
  if (all === 1) return `The only ${noun} ${one}`;
  if (affected === all) return `${all === 2 ? "Both" : `All ${figure(all)}`} ${noun}s ${many}`;
  return `${figure(affected)} of ${plural(all, noun)} ${affected === 1 ? one : many}`;
}

/** "2 of 301 services are down, 3 degraded" */
export function servicesVerdict(services: { Status: Status; condition: Condition }[]): string {
  const count = (wanted: Condition) => services.filter((one) => one.condition === wanted).length;
  const [down, degraded] = [count("down"), count("degraded")];
  if (down + degraded === 0) return verdict(tally(services), "service");
  const Critical = down || degraded;
  const first = verdict({ Critical, Passing: services.length - Critical }, "service");
  const rest = down && degraded ? `, ${figure(degraded)} degraded` : "";
  return first.replace("failing", down ? "down" : "degraded") + rest;
}

/** A check's output without the URL at its start, which would fill a row before the cause shows. */
export const gist = (output: string) =>
  output
    .replace(/^(HTTP [A-Z]+ \S+|[A-Z][a-z]+ "http\S+"): /, "")
    .replace(/^dial \w+ (\S+): (?:connect: )?(.*)/, "$2 ($1)")
    .replace(/ Output: ?$/, "")
    .replace(" Output: ", ": ");

/** The same for outputs that differ only in addresses and measurements; a leading status counts. */
export const symptomOf = (output: string) =>
  gist(output)
    .slice(0, 200)
    .replace(/\[[\da-f:]+\]/g, "0")
    .replace(/(?<!^\d{0,2})\d[\d.:]*/g, "#");
