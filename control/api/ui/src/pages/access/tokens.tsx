import { blocking, LIST } from "../../api/sources";
import { Copy } from "../../parts/copy";
import type { Item } from "../../parts/disclosures";
import { Field, Form, type Fields } from "../../parts/forms";
import { Card, Facts } from "../../parts/layout";
import { href } from "../../state/router";
import { token as ownSecret } from "../../state/session";
import { Collection } from "../more/collection";
import {
  chosenLinks,
  DeleteObject,
  describeGrants,
  LinkChoice,
  saveObject,
  type Token,
} from "./grants";

const localTime = (time?: string) => time && new Date(time).toLocaleString();

export const TokenFacts = ({ token }: { token: Token }) => (
  <Facts
    of={{
      Accessor: <code>{token.AccessorID}</code>,
      Rights: describeGrants(token),
      "Auth method": token.AuthMethod,
      Created: localTime(token.CreateTime),
      Expires: localTime(token.ExpirationTime),
    }}
  />
);

/** Secrets go to the clipboard, never on the screen. */
const CopySecret = ({ SecretID }: Token) =>
  SecretID && SecretID !== "<hidden>" ? <Copy label="Copy secret" text={SecretID} /> : null;

function TokenForm({ token }: { token?: Token }) {
  async function save(field: Fields, data: FormData) {
    const saved = await saveObject<Token>("token", token?.AccessorID, {
      ...token,
      Description: field("description"),
      ExpirationTTL: field("lifetime") || undefined,
      Policies: chosenLinks(data, "Policies"),
      Roles: chosenLinks(data, "Roles"),
    });
    return token ? (
      "Saved"
    ) : (
      <div class="links">
        Created <CopySecret {...saved} />
      </div>
    );
  }
  return (
    <Form
      button={token ? "Save" : "Create"}
      onSubmit={save}
      resets={!token}
      beside={<DeleteObject kind="token" id={token?.AccessorID} />}
    >
      <Field
        label="Description"
        name="description"
        initial={token?.Description}
        required={!token}
      />
      {!token && <Field label="Expires after" name="lifetime" placeholder="Never, or such as 8h" />}
      <LinkChoice kind="Policies" of={token} />
      <LinkChoice kind="Roles" of={token} />
    </Form>
  );
}

const tokenItem = (token: Token): Item => ({
  key: token.AccessorID,
  title: token.Description || token.AccessorID,
  notes: [describeGrants(token), token.Local ? "local" : "global"],
  end: token.SecretID === ownSecret.value && "yours",
  body: () => (
    <>
      <TokenFacts token={token} />
      <div class="links">
        <a href={href("why", token.AccessorID)}>What may it do?</a>
        <CopySecret {...token} />
      </div>
      <TokenForm token={token} />
    </>
  ),
});

export const Tokens = () => (
  <Collection
    source={blocking<Token[]>("acl/tokens", LIST)}
    one="token"
    item={tokenItem}
    purpose="A token carries the rights of its policies and roles"
  >
    <Card title="New token">
      <TokenForm />
    </Card>
  </Collection>
);
