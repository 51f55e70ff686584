import { call } from "../../api/client";
import type { Route } from "../../model/routes";
import { Field, Form, type Fields } from "../../parts/forms";
import { Mark } from "../../parts/icons";
import { Facts, Heading } from "../../parts/layout";
import { trailToMore } from "../more/collection";

interface Explanation {
  Allowed: boolean;
  Rule: string;
  Source: string;
  Reason: string;
  Remedy: string;
}

const RESOURCES = [
  "service",
  "node",
  "key",
  "session",
  "query",
  "event",
  "intention",
  "agent",
  "operator",
  "acl",
  "keyring",
  "mesh",
  "peering",
];

async function explain(field: Fields) {
  const query = {
    operation: `${field("resource")}:${field("access")}`,
    name: field("name"),
    accessor: field("accessor").trim(),
  };
  const { Allowed, Rule, Source, Reason, Remedy } = await call<Explanation>("acl/why", { query });
  return (
    <>
      <h2 class="title">
        <Mark status={Allowed ? "passing" : "critical"} label="" />
        {Allowed ? "Allowed" : "Denied"}
      </h2>
      <Facts of={{ Reason, Rule: Rule && <code>{Rule}</code>, Source, Remedy }} />
    </>
  );
}

export const Why = ({ name }: Route) => (
  <>
    <Heading title="Why is it allowed or denied?" trail={trailToMore()}>
      The rule that decides, and what would change its verdict.
    </Heading>
    <div class="panel card narrow">
      <Form button="Explain" onSubmit={explain}>
        <div class="pair">
          <Field label="Access" name="access" options={["read", "write", "list"]} />
          <Field label="Resource" name="resource" options={RESOURCES} />
        </div>
        <Field label="Name" name="name" placeholder="web" />
        <Field label="Token's accessor ID" name="accessor" initial={name} placeholder="Your own" />
      </Form>
    </div>
  </>
);
