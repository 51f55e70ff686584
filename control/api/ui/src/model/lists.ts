// Searching lists, and keeping them still while their data changes.

/** The items whose text has every word of the query, in any case. */
export function search<T>(items: T[], query: string, textOf: (item: T) => string): T[] {
  const words = query.toLowerCase().match(/\S+/g);
  if (!words) return items;
  return items.filter((item) => {
    const text = textOf(item).toLowerCase();
    return words.every((word) => text.includes(word));
  });
}

/** The items in the order that their keys had before; new ones follow. */
export function keepOrder<T>(before: string[], items: T[], keyOf: (item: T) => string): T[] {
  const places = new Map(before.map((key, place) => [key, place]));
  const placeOf = (item: T) => places.get(keyOf(item)) ?? before.length;
  return [...items].sort((a, b) => placeOf(a) - placeOf(b));
}

/**
 * By how many places most of the visible rows have moved. Following the first one alone would
 * drag the reader along when that very row fails and goes to the top.
 */
export function commonShift(
  before: { key: string }[],
  after: { key: string }[],
  first: number,
  count: number,
): number {
  const visible = new Map(before.slice(first, first + count).map((row, i) => [row.key, first + i]));
  const votes = new Map<number, number>();
  after.forEach((row, place) => {
    const was = visible.get(row.key);
    if (was !== undefined) votes.set(place - was, (votes.get(place - was) ?? 0) + 1);
  });
  return [...votes].sort((a, b) => b[1] - a[1])[0]?.[0] ?? 0;
}
