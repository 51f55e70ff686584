import { call, put, remove, request } from "../../api/client";
import { shown } from "../../api/live";
import { blocking, LIST } from "../../api/sources";
import type { Item } from "../../parts/disclosures";
import { Destroy, Field, Form, type Fields } from "../../parts/forms";
import { Card, Facts } from "../../parts/layout";
import { href } from "../../state/router";
import { Collection } from "./collection";

interface Intention {
  ID?: string;
  SourceName: string;
  SourcePeer?: string;
  DestinationName: string;
  Action?: string;
  Description?: string;
  Precedence: number;
  Permissions?: unknown[];
}

const EXACT = "connect/intentions/exact";

function intentionItem(intention: Intention): Item {
  const {
    SourceName: source,
    DestinationName: destination,
    SourcePeer,
    Description = "",
    Permissions,
  } = intention;
  const title = `${source}${SourcePeer ? ` of ${SourcePeer}` : ""} → ${destination}`;
  return {
    key: intention.ID || title,
    title,
    notes: [intention.Action || "by request", Description],
    body: () => (
      <>
        <Facts of={{ Description, Precedence: intention.Precedence }} />
        {Permissions && <pre tabIndex={0}>{JSON.stringify(Permissions, null, 2)}</pre>}
        <div class="actions">
          <a class="button" href={href("config", `service-intentions/${destination}`)}>
            Edit its config entry
          </a>
          {!SourcePeer && (
            <Destroy
              question="Delete this intention?"
              action={() => shown(remove(EXACT, { source, destination }))}
            />
          )}
        </div>
      </>
    ),
  };
}

const pairOf = (field: Fields) => ({ source: field("source"), destination: field("destination") });

async function create(field: Fields) {
  const existing = await request(EXACT, { query: pairOf(field), accept: 404 });
  if (existing.status === 200) throw new Error("There is an intention for these two already.");
  await shown(put(EXACT, { Action: field("action") }, pairOf(field)));
  return "Created";
}

async function check(field: Fields) {
  const { Allowed } = await call<{ Allowed: boolean }>("connect/intentions/check", {
    query: pairOf(field),
  });
  return (
    <strong>
      {field("source")} {Allowed ? "may" : "may not"} connect to {field("destination")}.
    </strong>
  );
}

const Pair = () => (
  <div class="pair">
    <Field label="From" name="source" required />
    <Field label="To" name="destination" required />
  </div>
);

export const Intentions = () => (
  <Collection
    source={blocking<Intention[]>("connect/intentions", LIST)}
    one="intention"
    item={intentionItem}
    isSorted
    purpose="An intention allows or denies connections between two services"
  >
    <Card title="May it connect?">
      <Form button="Check" onSubmit={check}>
        <Pair />
      </Form>
    </Card>
    <Card title="New intention">
      <Form button="Create" resets onSubmit={create}>
        <Pair />
        <Field label="Action" name="action" options={["allow", "deny"]} />
      </Form>
    </Card>
  </Collection>
);
