import assert from "node:assert/strict";
import { generateKeyPairSync, randomUUID, sign } from "node:crypto";
import { describe, it } from "node:test";
import { Agent, becomes } from "../harness/agent";
import { Tab } from "../harness/tab";

const ROOT = randomUUID();
const MARKUP = '"><img src=x onerror=alert(1)>';
const ODD = MARKUP.padEnd(110, "w");

describe("with ACLs, at a client agent", () => {
  const acl = {
    enabled: true,
    default_policy: "deny",
    tokens: { initial_management: ROOT, agent: ROOT },
  };
  const server = new Agent({ acl }, ROOT);
  const client = new Agent(
    { acl, server: false, bootstrap: false, node_name: "client", retry_join: [server.lan] },
    ROOT,
  );
  const tab = new Tab([server, client]);
  const odd = encodeURIComponent(ODD);

  async function logIn(secret: string) {
    await tab.go("dc1/login", /Log in|Your token/);
    await tab.submit("Log in", { "ACL token": secret });
    await tab.heading(/service/);
  }

  it("says what needs a token, refuses a wrong one, and returns after the login", async () => {
    await tab.go("dc1/services", "Log in to see services");
    await tab.go("dc1/dns", "Log in to see this agent's figures");
    await tab.inspect("refused");
    await tab.click("Log in");
    await tab.submit("Log in", { "ACL token": randomUUID() });
    await tab.shows("This token is not known");
    await tab.inspect("login");
    await tab.submit("Log in", { "ACL token": ROOT });
    await tab.heading("a second");
  });

  it("keeps the token out of cookies, lasting storage, addresses and the document", async () => {
    await tab.load("dc1/acls/tokens", "2 tokens");
    const traces = [
      await tab.page.context().cookies(),
      await tab.page.evaluate(() => ({ ...localStorage })),
      tab.requests,
      await tab.page.content(),
    ];
    assert.ok(!JSON.stringify(traces).includes(ROOT));
  });

  it("shows long names with markup as text", async () => {
    await server.put("catalog/register", {
      Node: ODD,
      Address: "10.0.0.1",
      NodeMeta: { note: ODD },
      Service: { Service: ODD, Tags: [ODD.slice(0, 90)], Meta: { note: ODD } },
      Check: { Name: ODD, ServiceID: ODD, Output: ODD },
    });
    await server.put(`kv/${odd}/${odd}`, ODD);
    for (const [name, path, heading] of [
      ["services", "services", "1 of 2 services"],
      ["service", `services/${odd}`, ODD],
      ["nodes", "nodes", "nodes"],
      ["node", `nodes/${odd}`, ODD],
      ["key", `kv/${odd}/${odd}/edit`, ODD],
    ] as const) {
      await tab.go(`dc1/${path}`, heading);
      await tab.shows(ODD, "[data-row]");
      assert.deepEqual(await tab.texts("main img"), []);
      await tab.fits(`odd-${name}`);
    }
  });

  it("makes a policy, a role and a token, and explains that token's rights", async () => {
    await tab.go("dc1/more", "More");
    await tab.inspect("more");
    await tab.go("dc1/acls/policies", "policies");
    await tab.submit("Create", { Name: "reader" });
    await tab.expand("reader");
    await tab.submit("Save", {
      Rules: 'service "consul" { policy = "read" }\nnode_prefix "" { policy = "read" }',
    });
    await tab.shows("Saved");
    await tab.go("dc1/acls/roles", "No roles");
    await tab.page.getByLabel("reader").check();
    await tab.submit("Create", { Name: "on-call" });
    await tab.heading("1 role");
    await tab.go("dc1/acls/tokens", "2 tokens");
    await tab.page.getByLabel("on-call").check();
    await tab.submit("Create", { Description: "pager", "Expires after": "8h" });
    await tab.expand("pager");
    await tab.submit("Save", { Description: "night pager" });
    await tab.shows("night pagerrole on-call", "summary");
    await tab.shows(/Saved.*Created/s, ".result");
    await tab.inspect("tokens");
    await tab.click("Copy secret", "details");
    await tab.click("What may it do?");
    await tab.submit("Explain", { Name: "consul" });
    await tab.shows(/Allowed.*service "consul".*reader/s, ".result");
    await tab.submit("Explain", { Name: "web" });
    await tab.shows(/Denied.*Remedy/s, ".result");
    await tab.inspect("why");
  });

  it("shows a token only what it may read, and nothing once it is revoked", async () => {
    const secret = await tab.clipboard();
    await logIn(secret);
    assert.ok(!String(await tab.texts("main")).includes(MARKUP));
    await tab.shows("ACLs hide a part of services");
    await tab.go(`dc1/kv/${odd}/${odd}/edit`, "This token may not read this key");
    await tab.shows("Use another token", "a");
    await tab.go("dc1/cluster", "The cluster has a leader");
    await tab.go("dc1/nodes", "3 nodes");
    await server.ask(
      "DELETE",
      `acl/token/${(await server.ask("GET", `acl/token/self?token=${secret}`)).AccessorID}`,
    );
    await tab.heading("This token is not valid");
  });

  it("logs in by an auth method, and destroys that token at the logout", async () => {
    const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    const Config = {
      JWTValidationPubKeys: [publicKey.export({ type: "spki", format: "pem" })],
      JWTSupportedAlgs: ["ES256"],
    };
    await server.put("acl/auth-method", { Name: "sso", Type: "jwt", Config });
    await server.put("acl/binding-rule", {
      AuthMethod: "sso",
      BindType: "role",
      BindName: "on-call",
    });
    await logIn(ROOT);
    await tab.go("dc1/acls/auth-methods/sso", "1 auth method");
    await tab.shows("role on-call");

    const now = Math.floor(Date.now() / 1000);
    const claims = [{ alg: "ES256" }, { sub: "a", nbf: now, exp: now + 3600 }]
      .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
      .join(".");
    const signature = sign("sha256", Buffer.from(claims), {
      key: privateKey,
      dsaEncoding: "ieee-p1363",
    });
    await tab.go("dc1/login", "Your token");
    await tab.submit("Get a token", {
      "Auth method": "sso",
      "Bearer token": `${claims}.${signature.toString("base64url")}`,
    });
    await tab.heading(/service/);
    await tab.go("dc1/login", "Your token");
    await tab.shows("role on-call");
    // The logout does not depend on having read the token.
    await tab.page.route(/token\/self/, (route) => route.abort());
    await tab.page.reload();
    await tab.click("Log out");
    await becomes(async () => (await server.ask("GET", "acl/tokens")).length, 2);
    await tab.go("dc1/nodes", "Log in to see nodes");
  });
});
