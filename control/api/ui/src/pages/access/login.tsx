import { call, request, THIS_AGENT } from "../../api/client";
import { useLive } from "../../api/live";
import { polled } from "../../api/sources";
import { Field, Form, type Fields } from "../../parts/forms";
import { Card, Heading } from "../../parts/layout";
import { href, navigate, useParameter } from "../../state/router";
import { HAS_ACLS, token } from "../../state/session";
import { trailToMore } from "../more/collection";
import type { Token } from "./grants";
import { TokenFacts } from "./tokens";

/** Says that this tab got its token from an auth method, and so has to destroy it. */
const ISSUED = "issued";

function OwnToken() {
  const { reading, error } = useLive(polled<Token>("acl/token/self", 10_000, THIS_AGENT));
  const own = reading?.value;

  function logOut() {
    if (sessionStorage.getItem(ISSUED) === "true") {
      // The tab forgets the token whether or not the agent can be reached.
      call("acl/logout", { ...THIS_AGENT, method: "POST" }).catch(console.warn);
    }
    token.set("");
  }
  return (
    <Card title={own?.Description || "In use"}>
      {own ? <TokenFacts token={own} /> : <p class="dim">{error?.message}</p>}
      <div class="actions">
        <button onClick={logOut}>Log out</button>
      </div>
    </Card>
  );
}

async function checkedSecret(field: Fields): Promise<string> {
  const secret = field("secret").trim();
  // This endpoint needs no rights, and also takes the recovery token, which servers do not know.
  const isKnown =
    /^[ -~]+$/.test(secret) &&
    (await request("lictor/dns", { ...THIS_AGENT, secret, accept: 403 })).status === 200;
  if (!isKnown) throw new Error("This token is not known. Use its secret ID, not its accessor ID.");
  return secret;
}

async function issuedSecret(field: Fields): Promise<string> {
  const body = JSON.stringify({ AuthMethod: field("method"), BearerToken: field("bearer").trim() });
  const issued = await call<Required<Token>>("acl/login", {
    ...THIS_AGENT,
    method: "POST",
    body,
    secret: "",
  });
  return issued.SecretID;
}

export function Login() {
  const [back] = useParameter("back");

  function enter(secret: string, isIssued = false) {
    sessionStorage.setItem(ISSUED, String(isIssued));
    token.set(secret);
    const address = location.origin + back;
    navigate(address.startsWith(document.baseURI) ? address : href("services"));
  }
  return (
    <>
      <Heading title={token.value ? "Your token" : "Log in"} trail={trailToMore()}>
        {HAS_ACLS
          ? "The token stays in this tab and is gone when you close it."
          : "ACLs are off at this agent."}
      </Heading>
      <div class="stack narrow">
        {token.value && <OwnToken />}
        <Card title={token.value ? "Use another token" : "With a token"}>
          <Form button="Log in" onSubmit={(field) => checkedSecret(field).then(enter)}>
            <Field label="ACL token" name="secret" isSecret required />
          </Form>
        </Card>
        <Card title="With an auth method">
          <Form
            button="Get a token"
            onSubmit={(field) => issuedSecret(field).then((secret) => enter(secret, true))}
          >
            <div class="pair">
              <Field label="Auth method" name="method" required />
              <Field label="Bearer token" name="bearer" isSecret required />
            </div>
          </Form>
        </Card>
      </div>
    </>
  );
}
