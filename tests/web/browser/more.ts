import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Agent } from "../harness/agent";
import { registerShop } from "../harness/shop";
import { Tab } from "../harness/tab";

describe("the pages under More", () => {
  const agent = new Agent({ connect: { enabled: true } });
  const tab = new Tab([agent]);

  async function deleteOpenItem(heading: string) {
    await tab.click("Delete");
    await tab.click("Yes, delete");
    await tab.heading(heading);
  }

  it("leads from a locked key to its session, and ends that", async () => {
    const { ID } = await agent.put("session/create", { Name: "nightly report" });
    await agent.put(`kv/lock?acquire=${ID}`, "held");
    await tab.go("dc1/nodes/lictor-1/lock-sessions", "lictor-1");
    await tab.shows("nightly report");
    await tab.go("dc1/kv/lock/edit", "lock");
    for (const button of ["Locked by a session", "End session", "Yes, end session"])
      await tab.click(button);
    await tab.heading("No sessions");
  });

  it("creates and tries prepared queries", async () => {
    await registerShop(agent, 0, 5);
    await tab.go("dc1/queries", "No prepared queries");
    await tab.submit("Create", { Name: "nearest", Service: "export-batch" });
    await tab.shows("Created");
    await tab.expand("nearest");
    await tab.click("Try it");
    await tab.shows("3 instances of export-batch in dc1");
    await tab.inspect("queries");
    await deleteOpenItem("No prepared queries");
    await agent.ask("POST", "query", {
      Name: "any-",
      Template: { Type: "name_prefix_match" },
      Service: { Service: "${name.suffix}" },
    });
    await tab.expand("any-");
    await tab.submit("Try it", { "Name to look up": "any-price-web" });
    await tab.shows("5 instances of price-web");
  });

  it("fires and lists events", async () => {
    await tab.go("dc1/events", "No recent events");
    await tab.submit("Fire", { Name: "deploy", Payload: "größe 2" });
    await tab.shows("deploygröße 2", "summary");
  });

  it("creates, checks and deletes intentions", async () => {
    await tab.go("dc1/intentions", "No intentions");
    await tab.page.getByLabel("Action").selectOption("deny");
    await tab.submit("Create", { From: "*", To: "db" });
    await tab.expand("* → db");
    await tab.submit("Check", { From: "web", To: "db" });
    await tab.shows("web may not connect to db");
    await deleteOpenItem("No intentions");
  });

  it("edits config entries by check-and-set", async () => {
    const entry = (Protocol: string) => ({ Kind: "service-defaults", Name: "web", Protocol });
    await tab.go("dc1/config", "No config entries");
    await tab.click("Create");
    await tab.expand("web");
    await tab.click("Edit");
    await agent.put("config", entry("grpc"));
    await tab.click("Save");
    await tab.shows("Someone changed this entry");
    await tab.click("Cancel");
    await tab.click("Edit");
    await tab.submit("Save", { "Entry as JSON": JSON.stringify(entry("http2")) });
    await tab.shows("http2", "pre");
    assert.equal((await agent.ask("GET", "config/service-defaults/web")).Protocol, "http2");
    await deleteOpenItem("No config entries");
  });

  it("draws the histogram of health traffic at its old address", async () => {
    const Buckets = [0, 3, 4, 4].map((Count, i) => ({ UpTo: 2 ** i, Count }));
    const json = {
      Samples: [{ Name: "lictor.health.edge_to_answer", Count: 4, Mean: 2, Max: 3, Buckets }],
      Gauges: [],
    };
    await tab.page.route(/agent\/metrics/, (route) => route.fulfill({ json }));
    await tab.load("#health", "reaches DNS in 2.0 ms");
    assert.deepEqual(await tab.texts(".shares div"), ["up to 2 ms3", "up to 4 ms1"]);
  });
});
