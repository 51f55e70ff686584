import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, it } from "node:test";
import { Agent, becomes } from "../harness/agent";
import { Tab } from "../harness/tab";

const limits = (rate: number, burst: number) =>
  JSON.stringify({ requests_per_second: rate, burst, reject_with: 429 }, null, 2);

describe("keys, below another content path", () => {
  const agent = new Agent({ ui_config: { enabled: true, content_path: "/tools/lictor" } });
  const tab = new Tab([agent], "/tools/lictor/");
  const KEY = "checkout/limits.json";
  const type = (text: string) => tab.page.fill("textarea", text);
  const editorHas = (text: string) => becomes(() => tab.page.inputValue("textarea"), text);

  async function saveAs(expected: string, key = KEY) {
    await tab.page.keyboard.press("Control+s");
    await tab.shows("Saved", "[role=status]");
    assert.equal(await agent.value(key), expected);
  }

  it("creates a key, but none over another", async () => {
    for (const key of ["currency", "feature/new-cart", "timeout"])
      await agent.put(`kv/checkout/${key}`, "1");
    await tab.go("dc1/kv/checkout/", "1 folder and 2 keys");
    await tab.inspect("folder");
    await tab.click("New key");
    await tab.submit("Create", { Name: "currency", Value: limits(100, 500) });
    await tab.shows("exists already");
    await tab.submit("Create", { Name: "limits.json" });
    await tab.shows("Valid JSON");
    assert.equal(await agent.value(KEY), limits(100, 500));
  });

  it("follows a key that is not being edited, and keeps its flags", async () => {
    await agent.put(`kv/${KEY}?flags=18446744073709551615`, limits(200, 500));
    await editorHas(limits(200, 500));
    await type("{");
    await tab.shows("Not valid JSON");
    await type(limits(300, 500));
    await saveAs(limits(300, 500));
    assert.match(await agent.text("GET", `kv/${KEY}`), /18446744073709551615/);
  });

  it("keeps both changes when they are in different lines", async () => {
    await type(limits(400, 500));
    await agent.put(`kv/${KEY}`, limits(300, 900));
    await tab.shows('"burst": 900', "ins");
    await tab.inspect("key");
    await tab.click("Keep both changes");
    await saveAs(limits(400, 900));
  });

  it("lets one choose when they are in the same line", async () => {
    await type(limits(1, 900));
    await agent.put(`kv/${KEY}`, limits(2, 900));
    await becomes(() => tab.texts(".conflict button"), ["Take theirs", "Keep only mine"]);
    await tab.click("Take theirs");
    await editorHas(limits(2, 900));
  });

  it("does not overwrite a change that comes just before its own", async () => {
    await tab.page.route(/cas=/, (route) =>
      agent.put(`kv/${KEY}`, "theirs").then(() => route.continue()),
    );
    await type("mine");
    await tab.click("Save");
    await tab.click("Keep only mine");
    await tab.page.unrouteAll();
    assert.equal(await agent.value(KEY), "theirs");
    await saveAs("mine");
  });

  it("keeps a draft through a look elsewhere and the key's deletion", async () => {
    await type("draft");
    await tab.go("dc1/kv/checkout/", "3 keys");
    await tab.shows("limits.jsonunsaved");
    await agent.ask("DELETE", `kv/${KEY}`);
    await tab.page.goBack();
    await tab.shows("Someone deleted this key");
    await tab.click("Keep only mine");
    await saveAs("draft");
  });

  it("edits, loads and downloads binary values", async () => {
    const key = encodeURIComponent("100% ü?#");
    await agent.put(`kv/${key}`, "\0\xff");
    await tab.load(`dc1/kv/${key}/edit`, "100% ü?#");
    await editorHas("00 ff");
    await type("00 fe 8");
    await tab.shows("two hexadecimal digits");
    await type("00 fe 80");
    await saveAs("\0\xfe\x80", key);
    const buffer = Buffer.from([1, 200]);
    await tab.page.setInputFiles("[type=file]", {
      name: "a",
      mimeType: "application/octet-stream",
      buffer,
    });
    await editorHas("01 c8");
    const [download] = await Promise.all([
      tab.page.waitForEvent("download"),
      tab.click("Download"),
    ]);
    assert.deepEqual(readFileSync(await download.path()), buffer);
    await tab.click("Discard changes");
    await editorHas("00 fe 80");
  });

  it("deletes a key and a folder after asking", async () => {
    await agent.put("kv/checkout-2", "stays");
    await tab.go(`dc1/kv/${KEY}/edit`, "limits.json");
    for (const button of ["Delete", "Yes, delete", "Delete folder", "Yes, delete folder"])
      await tab.click(button);
    await becomes(() => tab.texts("[data-row]"), ["100% ü?#", "checkout-2"]);
  });

  it("opens, saves and deletes keys that no path can name", async () => {
    const txn = (Verb: string, Key: string) => agent.put("txn", [{ KV: { Verb, Key, Flags: 7 } }]);
    for (const key of ["odd//..", "odd//sub/a", "odd//sub/b", "odd/sub/a"]) await txn("set", key);
    await tab.go("dc1/kv/odd/", "2 folders");
    for (const key of ["odd//", "odd//.."]) await tab.page.click(`[title="${key}"]`);
    await tab.page.reload();
    await type("mine");
    await tab.click("Save");
    await tab.shows("Saved", "[role=status]");
    const { Value, Flags } = (await txn("get", "odd//..")).Results[0].KV;
    assert.deepEqual([atob(Value), Flags], ["mine", 7]);
    for (const button of ["Delete", "Yes, delete", "Delete folder", "Yes, delete folder"])
      await tab.click(button);
    await tab.heading("1 folder in odd/");
    assert.deepEqual(await agent.ask("GET", "kv/odd?keys"), ["odd/sub/a"]);
    await txn("delete", "odd/sub/a");
  });

  it("stays where the reader has gone while a key was being created", async () => {
    await tab.go("dc1/kv/create", "New key");
    await tab.page.route(/cas=/, (route) =>
      tab.go("dc1/kv", "2 keys").then(() => route.continue()),
    );
    await tab.submit("Create", { Name: "slow" });
    await tab.heading("3 keys");
    await agent.put("kv/later", "1");
    await tab.heading("4 keys");
  });
});
