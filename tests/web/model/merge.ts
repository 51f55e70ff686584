import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { diff, merge } from "../../../control/api/ui/src/model/merge";
import { folderOf, looksLikeJson, read, write } from "../../../control/api/ui/src/model/value";

describe("merge", () => {
  const lines = (letters: string) => [...letters].join("\n");
  const cases: [what: string, base: string, mine: string, theirs: string, merged?: string][] = [
    ["joins changes of neighbouring lines", "abc", "Abc", "aBc", "ABc"],
    ["joins a change between two others", "abcde", "AbcdE", "abCde", "AbCdE"],
    ["joins an insertion and a deletion", "abc", "xabc", "ab", "xab"],
    ["takes the same change once", "abc", "axbc", "axbC", "axbC"],
    ["refuses two changes of a line", "abc", "aXc", "aYc"],
    ["refuses two insertions in one place", "ab", "axb", "ayb"],
    ["refuses a change inside a deletion", "abcde", "ae", "abCde"],
    ["refuses two first values", "", "a", "b"],
  ];
  for (const [what, base, mine, theirs, merged] of cases) {
    it(what, () => {
      assert.equal(merge(lines(base), lines(mine), lines(theirs)), merged && lines(merged));
      assert.equal(merge(lines(base), lines(theirs), lines(mine)), merged && lines(merged));
    });
  }

  it("gives back any edit that only one side made", () => {
    const texts = Array.from({ length: 120 }, (_, i) => lines(i.toString(3)).replaceAll("2", ""));
    for (const base of texts)
      for (const edited of texts) assert.equal(merge(base, edited, base), edited);
  });

  it("makes one hunk of a very large difference", () => {
    const long = Array.from({ length: 50_000 }, (_, i) => String(i));
    assert.equal(diff(long, ["x", ...long, "y"]).length, 1);
  });
});

describe("values", () => {
  it("keep every byte in the editor", () => {
    const notations = {
      text: ["", "a\n\tb", "\xc3\xbc", "\xef\xbb\xbfa"],
      crlf: ["a\r\nb"],
      hex: ["\0", "\xff".repeat(40), "a\rb", "a\r\nb\n"],
    };
    for (const [notation, values] of Object.entries(notations)) {
      for (const bytes of values)
        assert.deepEqual([write(bytes).notation, read(write(bytes))], [notation, bytes]);
    }
  });

  it("are checked as JSON only where that is meant", () => {
    assert.deepEqual(
      ["{", " [1", "[main]", "{{ x }}", "5"].filter((text) => looksLikeJson("a", text)),
      ["{", " [1"],
    );
  });

  it("have a folder", () =>
    assert.deepEqual(["a", "a/", "a/b", "a/b/", "a//"].map(folderOf), ["", "", "a/", "a/", "a/"]));
});
