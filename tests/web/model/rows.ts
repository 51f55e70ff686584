import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { applyChanges, type Status } from "../../../control/api/ui/src/model/catalog";
import { servicesVerdict } from "../../../control/api/ui/src/model/health";
import { commonShift, keepOrder } from "../../../control/api/ui/src/model/lists";
import {
  foldByNode,
  nodeRow,
  serviceRow,
  worstFirst,
  type Row,
} from "../../../control/api/ui/src/model/rows";

const healthy = (Name: string) => serviceRow({ Name, Nodes: ["n1"], Passing: 1 });

const troubled = (Name: string, Status: Status, Since: number, Own = 1) =>
  serviceRow({
    Name,
    Nodes: ["n1"],
    Own,
    [Status === "critical" ? "Critical" : "Warning"]: 1,
    Worst: { Status, Since, Name: "check", Output: "", Node: "n1" },
  });

const labels = (rows: Row[]) => rows.map((row) => row.label).join();

describe("rows", () => {
  it("come worst first, down before degraded, the latest first", () => {
    const rows = [
      healthy("b"),
      healthy("a"),
      troubled("warns", "warning", 9),
      troubled("node", "critical", 8, 0),
      { ...troubled("partly", "critical", 3), counts: { Critical: 1, Passing: 1 } },
      troubled("old", "critical", 1),
      troubled("new", "critical", 2),
    ];
    assert.equal(labels(worstFirst(rows)), "new,old,node,partly,warns,a,b");
  });

  it("begin with the cause that hits most services", () => {
    const refused = (Name: string, address: string) =>
      serviceRow({
        Name,
        Nodes: ["n2"],
        Own: 1,
        Critical: 1,
        Passing: 11,
        Worst: {
          Status: "critical",
          Name: "tcp",
          Node: "n2",
          Output: `dial tcp ${address}: connect: connection refused`,
        },
      });
    const rows = [
      troubled("alone", "critical", 9),
      refused("x", "10.0.0.1:80"),
      refused("y", "[fd00::a]:81"),
      ...[..."abc"].map((name) => troubled(name, "critical", 1, 0)),
      ...[..."defg"].map((name) => troubled(name, "warning", 1, 0)),
    ];
    assert.equal(labels(worstFirst(rows)), "a,b,c,x,y,alone,d,e,f,g");
    assert.equal(servicesVerdict(rows), "4 of 10 services are down, 2 degraded");
  });

  it("sort numbers as numbers", () => {
    const names = [
      "db",
      "web-",
      "web-1",
      "web-1a",
      "web-2",
      "web-9",
      "web-10",
      "web-19",
      "web-100",
      "web-a",
    ];
    assert.equal(labels(worstFirst([...names].reverse().map(healthy))), names.join());
  });

  it("fold from four services of one node on", () => {
    const rows = [
      troubled("own", "critical", 1),
      ...[..."abcd"].map((name) => troubled(name, "critical", 1, 0)),
    ];
    assert.equal(labels(foldByNode(rows.slice(0, 4))), "own,a,b,c");
    assert.equal(labels(foldByNode(rows)), "own,4 services on n1, 4 down");
  });

  it("count no instance of a failing node as healthy", () => {
    const { counts } = nodeRow({
      Name: "n1",
      Address: "",
      Status: "critical",
      Passing: 2,
      Warning: 1,
    });
    assert.deepEqual(counts, { Critical: 3 });
  });

  it("change by their names in any ASCII case", () => {
    const rows = [{ Name: "Web" }, { Name: "DB" }, { Name: "Ü" }];
    assert.deepEqual(
      applyChanges(rows, { Full: false, Rows: [{ Name: "web" }], Removed: ["db", "ü"] }),
      [{ Name: "Ü" }, { Name: "web" }],
    );
    assert.equal(applyChanges(rows, { Full: false, Rows: [], Removed: [] }), rows);
    assert.deepEqual(applyChanges(rows, { Full: true, Rows: [], Removed: [] }), []);
  });

  it("keep their order, with new ones last", () =>
    assert.equal(keepOrder([..."cab"], [..."yxbc"], String).join(""), "cbyx"));

  it("shift as most of the visible ones do", () => {
    const keyed = (letters: string) => [...letters].map((key) => ({ key }));
    for (const [after, shift] of Object.entries({ xabcdef: 1, bcdef: -1, dabcef: 0, xyz: 0 })) {
      assert.equal(commonShift(keyed("abcdef"), keyed(after), 3, 3), shift, after);
    }
  });
});
