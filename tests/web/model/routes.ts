import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  formatRoute,
  parseFragment,
  parseRoute,
  type Route,
} from "../../../control/api/ui/src/model/routes";

const words = (route?: Route) =>
  Object.values(route ?? {})
    .join(" ")
    .trim();

describe("routes", () => {
  it("understand Consul's addresses", () => {
    for (const [path, expected] of Object.entries({
      "": "home services",
      "index.html": "home services",
      settings: "home more",
      dc1: "dc1 services",
      "dc1/services/": "dc1 services",
      "dc1/services/web/topology": "dc1 service web",
      "dc1/services/web/instances/n1/web-1/health-checks": "dc1 service web n1/web-1",
      "_default/~default/dc1/nodes/n1/metadata": "dc1 node n1",
      "dc1/kv/a/b": "dc1 folder a/b/",
      "dc1/kv/a/b/edit": "dc1 key a/b",
      "dc1/kv/a/create": "dc1 newKey a/",
      "dc1/acls": "dc1 tokens",
      "dc1/acls/policies/7": "dc1 policies 7",
      "dc1/overview/server-status": "dc1 cluster server-status",
      "dc1/services/100%": "dc1 service 100%",
      "dc1/constructor": "dc1 unknown",
    }))
      assert.equal(words(parseRoute(path, "home")), expected);
  });

  it("understand those of release 0.1", () => {
    assert.deepEqual(
      ["#service/a%20b", "#nodes", "#other"].map((hash) => words(parseFragment(hash, "dc1"))),
      ["dc1 service a b", "dc1 nodes", ""],
    );
  });

  it("carry any name through a URL", () => {
    for (const name of [
      "edit",
      "create",
      "a/edit",
      "a b?#%2F",
      "ü/<b>",
      "a/../b",
      "/~a//b",
      "..",
      ".",
    ]) {
      for (const page of ["service", "node", "key", "folder", "config"] as const) {
        if (name.startsWith(".") && page !== "key" && page !== "folder") continue;
        const route = { datacenter: "dc1", page, name: page === "folder" ? `${name}/` : name };
        assert.deepEqual(
          parseRoute(new URL(formatRoute(route), "http://localhost").pathname.slice(1), "home"),
          route,
        );
      }
    }
  });
});
