// One catalog that grows from 0 to 10,000 services; the cases build on each other.
import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { describe, it } from "node:test";
import { Agent, becomes, eventually } from "../harness/agent";
import { fillDisk, OUTPUTS, range, registerShop, serviceName, setHealth } from "../harness/shop";
import { Tab } from "../harness/tab";

describe("services and nodes", () => {
  const agent = new Agent();
  const tab = new Tab([agent]);
  const names = () => tab.texts(".long-list a");
  const press = (key: string) => tab.page.keyboard.press(key);
  const focusedTop = () =>
    tab.page.evaluate(() => document.activeElement?.getBoundingClientRect().top);

  async function visitEveryPage() {
    for (const [path, heading] of Object.entries({
      nodes: /node/,
      "nodes/lictor-1": "lictor-1",
      "services/consul": "consul",
      kv: "No keys",
      dns: "a second",
      cluster: "The only server",
      more: "More",
      sessions: "No sessions",
      queries: "No prepared queries",
      events: "No recent events",
      intentions: "No intentions",
      config: "No config entries",
      "health-traffic": "No change of health",
      "acls/tokens": "ACLs are off",
      nowhere: "no such page",
      services: /services/,
    }))
      await tab.go(`dc1/${path}`, heading);
  }

  it("without services, offers a command that registers one", async () => {
    await visitEveryPage();
    await tab.heading("No services yet");
    await tab.inspect("empty");
    execSync(`${(await tab.texts(".command code"))[0]} -sS --noproxy '*'`);
    await becomes(names, ["consul", "web"]);
    await agent.put("agent/service/deregister/web");
    await tab.heading("No services yet");
  });

  it("with 5, keeps healthy services quiet", async () => {
    await registerShop(agent, 0, 5);
    await tab.heading("All 6 services are healthy");
    await tab.shows("canary", ".why");
    await visitEveryPage();
  });

  it("with 300, says what is broken, why, where and since when", async () => {
    await registerShop(agent, 5, 300);
    await setHealth(agent, 20, 0, "warning", "429 Too Many Requests");
    for (const i of range(0, 5).reverse()) await setHealth(agent, i, 0, "critical", OUTPUTS[i]);
    await setHealth(agent, 0, 3, "critical", OUTPUTS[2]);
    await setHealth(agent, 0, 4, "warning", "4 of 512 requests took longer than 250 ms");
    await tab.heading("5 of 301 services are degraded");
    await tab.shows(
      /^checkout-api4\/7503 Service Unavailable.*west-10 and 2 more\d+ (s|min)$/,
      "[aria-rowindex='2']",
    );
    await becomes(async () => (await names()).length, 301);
    await visitEveryPage();
  });

  it("gives one row to the services that suffer from the same node", async () => {
    await fillDisk(agent, "north-50");
    await tab.shows(/^\d\d services on north-50.*disk \/var/, "[aria-rowindex='7']");
    assert.equal((await tab.texts(".long-list .mark.warning")).length, 2);
    await tab.inspect("services");
    await tab.page.click("[aria-rowindex='7']");
    await tab.shows("The only node check has a warning");
    await tab.inspect("node");
    await tab.go("dc1/nodes", "1 of 61 nodes has a warning");
    await tab.inspect("nodes");
  });

  it("searches as one types, and keeps search and filter in the address", async () => {
    await tab.go("dc1/services", "services");
    await tab.page.keyboard.type("/PRICE");
    await tab.shows("15 found", "[role=status]");
    await tab.page.getByRole("button", { name: "Degraded" }).click();
    await becomes(() => tab.page.url(), `${tab.home}dc1/services?filter=PRICE&status=degraded`);
    await tab.page.reload();
    await becomes(names, ["price-web"]);
    await tab.page.fill("[type=search]", "zebra");
    await tab.shows("Nothing matches “zebra”");
    await tab.click("Show all");
    await tab.shows("301 found", "[role=status]");
  });

  it("finds a service by the last of its many nodes", async () => {
    const nodes = range(0, 12).map((i) => `west-${10 + 3 * i}`);
    const Service = { ID: "wide", Service: "wide" };
    const onAll = (Verb: string) =>
      agent.put(
        "txn",
        nodes.map((Node) => ({ Service: { Verb, Node, Service } })),
      );
    await onAll("set");
    await tab.page.fill("[type=search]", "wid WEST-43");
    await becomes(names, ["wide"]);
    await onAll("delete");
  });

  it("shows a service's checks, and a dig line that works", async () => {
    await tab.go("dc1/services/checkout-api/instances", "checkout-api");
    await tab.shows(/2 of 7 instances are failing, the first for \d/);
    await tab.shows(OUTPUTS[0] ?? "", "pre");
    await tab.shows("stableversion 3.0.2weight 10, with a warning 1", ".chips");
    await tab.shows("answers with 5 of 7 instances");
    await tab.inspect("service");
    await tab.click("Copy");
    await tab.shows("dig @", ".command");
    const [line] = await tab.texts(".command code");
    await becomes(tab.clipboard, line);
    assert.equal(
      execSync(`${line} +short`)
        .toString()
        .match(/ 9000 /g)?.length,
      5,
    );
    await tab.click("Ask now");
    await tab.shows(" 9000 ", ".result pre");
  });

  it("leaves an instance that recovers open and in its place", async () => {
    const layout = () => Promise.all([tab.texts("summary .title"), tab.texts("[open] .title")]);
    const before = await layout();
    await setHealth(agent, 0, 0, "passing");
    await tab.shows("1 of 7 instances is failing");
    assert.deepEqual(await layout(), before);
  });

  it("tells down from degraded, and gives instances that fail alike one card", async () => {
    const setAll = (status: string) =>
      Promise.all(
        range(0, 7).map((i) =>
          setHealth(agent, 6, i, status, `dial tcp 10.20.2.${i}:9000: connect: connection refused`),
        ),
      );
    await setAll("critical");
    await tab.go("dc1/services", "1 of 301 services is down, 5 degraded");
    assert.equal((await tab.texts(".long-list .mark.down")).length, 1);
    await tab.fits("down");
    await tab.go(`dc1/services/${serviceName(6)}`, serviceName(6));
    await tab.shows(/^Down. All 7 instances are failing/, ".heading p");
    await becomes(() => tab.texts("[open] > summary .title"), ["7 instances fail alike"]);
    await tab.expand(`${serviceName(6)}.3`);
    await tab.shows("10.20.2.2:9000", "pre");
    await tab.inspect("alike");
    await setAll("passing");
  });

  it("plots the workers' answers and drops", async () => {
    await tab.go("dc1/dns", "a second");
    await eventually(async () => {
      await agent.sendDns(Buffer.from("short"));
      await agent.sendDns(
        Buffer.from("\0\0\0\0\0\x01\0\0\0\0\0\0\x06consul\x07service\x06consul\0\0\x01\0\x01"),
      );
      assert.match(String(await tab.texts("main")), /\d+ dropped: too short/);
      assert.match(String(await tab.texts(".legend")), /^A \d+\/s \d+ %.*NOERROR.*too short/);
      assert.match(String(await tab.texts(".shares")), /consul\.service\.consul.*127\.0\.0\.1/);
    });
  });

  it("says why questions leave the fast path", async () => {
    await eventually(async () => {
      await agent.sendDns(
        Buffer.from("\0\0\0\0\0\x01\0\0\0\0\0\0\x03web\x07service\x03dc9\x06consul\0\0\x21\0\x01"),
      );
      assert.match(
        String(await tab.texts(".card")),
        /SRV.*\d % of questions leave the fast path.*other datacenters/,
      );
    });
  });

  it("says which worker polls which port, and where that answers", async () => {
    const json = await agent.ask("GET", "lictor/workers");
    const Listen = [{ Address: "fd00::2", Port: 53 }];
    json.Ports = [{ Name: "net_tap0", Driver: "net_tap", Up: true, Listen, Workers: ["lcore1"] }];
    const Drops = { frame_not_for_us: [5], frame_unhandled: [7] };
    json.Workers = [{ ...json.Workers[0], Name: "lcore1", Drops }];
    await tab.page.route(/lictor\/workers/, (route) => route.fulfill({ json }));
    await tab.heading("a second, 7 dropped");
    await tab.shows(/lcore1 on net_tap0.*7 dropped: other port.*\[fd00::2\]:53/);
    await tab.inspect("dns");
    await tab.page.unrouteAll({ behavior: "ignoreErrors" });
  });

  it("falls back on Consul's endpoints where servers lack Lictor's", async () => {
    await tab.page.route(/lictor\/(service|node)/, (route) => route.fulfill({ status: 404 }));
    await tab.load("", "5 of 301 services are degraded");
    await tab.shows("services on north-50");
    await tab.go("dc1/nodes", "1 of 61 nodes has a warning");
    await tab.go("dc1/nodes/north-50", "north-50");
    await tab.shows("87 % full");
    await tab.go("dc1/services/checkout-api", "checkout-api");
    await tab.shows("1 of 7 instances is failing");
    await tab.page.unrouteAll({ behavior: "ignoreErrors" });
  });

  it("with 10,000, draws only the rows near the screen", async () => {
    await registerShop(agent, 300, 10_000);
    await visitEveryPage();
    await tab.heading("5 of 10 001 services are degraded");
    await tab.page.evaluate(() => scrollTo(0, document.body.scrollHeight));
    await tab.shows(
      "ticket-worker-37",
      `[aria-rowindex='${await tab.page.getAttribute("[role=table]", "aria-rowcount")}']`,
    );
    assert.ok((await names()).length < 60);
  });

  it("keeps focus and position through new data, and after Back", async () => {
    await tab.page.evaluate(() => scrollTo(0, 5000 * 44));
    await tab.page.waitForSelector("[aria-rowindex='5005']");
    for (const key of ["j", "j", "ArrowDown", "j", "j", "k"]) await press(key);
    const [name = ""] = await tab.texts("a:focus");
    const top = await focusedTop();
    await setHealth(agent, 1008, 0, "critical"); // from the end of the alphabet to the top
    await tab.heading("1 of 10 001 services is down, 5");
    await tab.focusIsOn(name);
    assert.equal(await focusedTop(), top);

    await press("Enter");
    await tab.heading(name);
    await tab.page.goBack();
    await tab.focusIsOn(name);
    await becomes(focusedTop, top);

    await setHealth(agent, range(0, 10_000).map(serviceName).indexOf(name), 0, "critical");
    await tab.heading("2 of 10 001");
    await tab.focusIsOn(name);
    assert.ok((await tab.page.evaluate(() => scrollY)) > 4990 * 44);
  });

  it("gives up its waiting request while hidden", async () => {
    const setHidden = (value: boolean) =>
      tab.page.evaluate((value) => {
        Object.defineProperty(document, "hidden", { value, configurable: true });
        document.dispatchEvent(new Event("visibilitychange"));
      }, value);
    await setHidden(true);
    await setHealth(agent, 1008, 0, "passing");
    await tab.page.waitForTimeout(800);
    await tab.heading("2 of 10 001");
    await setHidden(false);
    await tab.heading("1 of 10 001 services is down, 5");
  });
});
