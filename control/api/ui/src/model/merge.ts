// Differences between texts, and the three-way merge of two people's edits, by lines.

/** The lines from `start` up to `end` of the old text become `lines`. */
export interface Hunk {
  start: number;
  end: number;
  lines: string[];
}

/** Bounds the table below. A larger difference is one hunk: correct, but it conflicts sooner. */
const CELLS_MAX = 4_000_000;

/** The length of the longest common subsequence of a[i..] and b[j..]. */
function commonLengths(a: string[], b: string[]): (i: number, j: number) => number {
  const width = b.length + 1;
  const table = new Uint16Array((a.length + 1) * width);
  const at = (i: number, j: number) => table[i * width + j] ?? 0;
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      table[i * width + j] =
        a[i] === b[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
    }
  }
  return at;
}

export function diff(before: string[], after: string[]): Hunk[] {
  const shorter = Math.min(before.length, after.length);
  let head = 0;
  let tail = 0;
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const a = before.slice(head, before.length - tail);
  const b = after.slice(head, after.length - tail);
  if (a.length * b.length > CELLS_MAX) return [{ start: head, end: head + a.length, lines: b }];

  const common = commonLengths(a, b);
  const hunks: Hunk[] = [];
  for (let i = 0, j = 0; i < a.length || j < b.length; i++, j++) {
    const [fromA, fromB] = [i, j];
    while (a[i] !== b[j]) {
      if (j === b.length || (i < a.length && common(i + 1, j) >= common(i, j + 1))) i++;
      else j++;
    }
    if (i > fromA || j > fromB)
      hunks.push({ start: head + fromA, end: head + i, lines: b.slice(fromB, j) });
  }
  return hunks;
}

/** Both edits of `base`, or undefined where they touch the same lines. */
export function merge(base: string, mine: string, theirs: string): string | undefined {
  const lines = base.split("\n");
  const hunks = [mine, theirs]
    .flatMap((text) => diff(lines, text.split("\n")))
    .sort((a, b) => a.start - b.start);
  const pieces: string[][] = [];
  let last: Hunk = { start: -1, end: 0, lines: [] };
  for (const hunk of hunks) {
    if (JSON.stringify(hunk) === JSON.stringify(last)) continue;
    if (hunk.start < last.end || hunk.start === last.start) return undefined;
    pieces.push(lines.slice(last.end, hunk.start), hunk.lines);
    last = hunk;
  }
  return [...pieces, lines.slice(last.end)].flat().join("\n");
}
