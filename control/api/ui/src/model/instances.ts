// Which instances share a card.
import type { Instance } from "./catalog";
import { compareText } from "./format";
import { byStatus, symptomOf } from "./health";

export type Alike = [Instance, ...Instance[]];

export const instanceKey = ({ Node, ID }: Instance) => `${Node}/${ID}`;

export const troubledChecks = ({ Checks }: Instance) =>
  Checks.filter((check) => check.Status !== "passing").sort(byStatus);

/** Equal for instances whose checks fail in the same way; "" for a healthy one. */
export const troubleOf = (instance: Instance) =>
  troubledChecks(instance)
    .map(({ Status, Name, Output }) => `${Status} ${symptomOf(Output || Name)}`)
    .sort()
    .join("\n");

/** Worst first, and the largest group first. @param apart the key of one that stays alone. */
export function groupAlike(instances: Instance[], apart?: string): Alike[] {
  const groups = new Map<string, Alike>();
  for (const instance of [...instances].sort(
    (a, b) => compareText(a.ID, b.ID) || compareText(a.Node, b.Node),
  )) {
    const key = (instanceKey(instance) !== apart && troubleOf(instance)) || instanceKey(instance);
    if (!groups.get(key)?.push(instance)) groups.set(key, [instance]);
  }
  return [...groups.values()].sort((a, b) => byStatus(a[0], b[0]) || b.length - a.length);
}
