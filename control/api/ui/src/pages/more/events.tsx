import { call, otherDatacenter, THIS_AGENT } from "../../api/client";
import { shown } from "../../api/live";
import { LIST, polled } from "../../api/sources";
import { size } from "../../model/format";
import { write } from "../../model/value";
import type { Item } from "../../parts/disclosures";
import { Field, Form, type Fields } from "../../parts/forms";
import { Card, Facts } from "../../parts/layout";
import { Collection } from "./collection";

interface UserEvent {
  ID: string;
  Name: string;
  Payload: string | null;
  NodeFilter: string;
  ServiceFilter: string;
  TagFilter: string;
  LTime: number;
}

function eventItem(event: UserEvent): Item {
  const bytes = atob(event.Payload ?? "");
  const { text } = write(bytes);
  return {
    key: event.ID,
    title: event.Name,
    notes: [text, size(bytes.length)],
    body: () => (
      <>
        <Facts
          of={{
            ID: <code>{event.ID}</code>,
            "Lamport time": event.LTime,
            "For nodes": event.NodeFilter,
            "For services": event.ServiceFilter,
            "For tags": event.TagFilter,
          }}
        />
        {text && <pre tabIndex={0}>{text}</pre>}
      </>
    ),
  };
}

async function fire(field: Fields) {
  await shown(
    call(`event/fire/${encodeURIComponent(field("name"))}`, {
      method: "PUT",
      body: field("payload"),
    }),
  );
  return "Fired";
}

const newestFirst = (text: string): UserEvent[] => LIST.parse(text).reverse();

export const Events = () => (
  <Collection
    source={polled("event/list", 1000, { ...THIS_AGENT, parse: newestFirst })}
    one="recent event"
    item={eventItem}
    isSorted
    purpose="An event reaches every agent by gossip and runs its watches"
  >
    <Card title="Fire an event">
      {otherDatacenter() && (
        <p class="dim">
          It goes to {otherDatacenter()}. The list has only the events that this agent has heard.
        </p>
      )}
      <Form button="Fire" onSubmit={fire}>
        <Field label="Name" name="name" required />
        <Field label="Payload" name="payload" />
      </Form>
    </Card>
  </Collection>
);
