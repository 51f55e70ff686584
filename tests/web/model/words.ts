import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { describe, it } from "node:test";
import { duration, shellWord } from "../../../control/api/ui/src/model/format";
import { gist, verdict } from "../../../control/api/ui/src/model/health";

describe("words", () => {
  it("give the verdict", () => {
    for (const [expected, counts] of Object.entries({
      "No nodes": {},
      "The only node is failing": { Critical: 1 },
      "Both nodes are healthy": { Passing: 2 },
      "All 1\u202f000 nodes have warnings": { Warning: 1000 },
      "1 of 6 nodes is failing": { Critical: 1, Warning: 2, Passing: 3 },
    }))
      assert.equal(verdict(counts, "node"), expected);
  });

  it("give ages", () =>
    assert.equal(
      [-5, 59, 60, 7199, 7200, 172800].map((s) => duration(s * 1000)).join(),
      "0 s,59 s,1 min,119 min,2 h,2 d",
    ));

  it("put an output's cause first", () => {
    assert.equal(gist("HTTP GET http://a:1/b: 503 Busy Output: later"), "503 Busy: later");
    assert.equal(gist('Get "http://a:1/b": timeout'), "timeout");
    assert.equal(gist("dial tcp a:1: connect: connection refused"), "connection refused (a:1)");
  });

  it("reach a command as they are", () => {
    for (const word of ["a.b", "a b", "it's", "$(echo x)", "\\'", "*"])
      assert.equal(execSync(`printf %s ${shellWord(word)}`).toString(), word);
  });
});
