import { useState } from "preact/hooks";
import { apiUrl, call, remove } from "../../api/client";
import { shown } from "../../api/live";
import { LIST, polled, type Reading, type Source } from "../../api/sources";
import { Destroy, Field, Form } from "../../parts/forms";
import { Card } from "../../parts/layout";
import { Collection } from "./collection";

interface ConfigEntry {
  Kind: string;
  Name?: string;
  CreateIndex: number;
  ModifyIndex: number;
}

const KINDS = [
  "mesh",
  "proxy-defaults",
  "service-defaults",
  "service-router",
  "service-splitter",
  "service-resolver",
  "service-intentions",
  "exported-services",
  "ingress-gateway",
  "terminating-gateway",
  "api-gateway",
  "http-route",
  "tcp-route",
  "inline-certificate",
  "jwt-provider",
];

const POLL_MS = 10_000;

const pretty = (value: unknown) => JSON.stringify(value, null, 2);

/** The API lists one kind at a time. They are asked in turn, to take only one connection. */
const allKinds = (): Source<ConfigEntry[]> => ({
  key: apiUrl("config", {}),
  async read(context) {
    const readings: Reading<ConfigEntry[]>[] = [];
    for (const kind of KINDS) {
      try {
        readings.push(await polled<ConfigEntry[]>(`config/${kind}`, POLL_MS, LIST).read(context));
      } catch (error) {
        // Older servers know fewer kinds.
        if (!String(error).includes("invalid config entry kind")) throw error;
      }
    }
    return {
      value: readings.flatMap((reading) => reading.value),
      pauseMs: POLL_MS,
      lacksLeader: readings.some((reading) => reading.lacksLeader),
      isFiltered: readings.some((reading) => reading.isFiltered),
    };
  },
});

async function apply(write: Promise<boolean>, refusal: string): Promise<void> {
  if (!(await shown(write))) throw new Error(refusal);
}

const store = (body: string, cas: number) =>
  call<boolean>("config", { method: "PUT", body, query: { cas } });

const nameOf = (entry: ConfigEntry) => entry.Name ?? entry.Kind;

function EntryBody({ entry }: { entry: ConfigEntry }) {
  const [edited, setEdited] = useState<ConfigEntry>();
  const { CreateIndex: _created, ModifyIndex: cas, ...content } = edited ?? entry;
  const changed = "Someone changed this entry meanwhile, so it was left as it is.";
  const path = `config/${entry.Kind}/${encodeURIComponent(nameOf(entry))}`;
  const close = () => setEdited(undefined);
  return edited ? (
    <Form
      button="Save"
      onSubmit={(field) => apply(store(field("entry"), cas), changed).then(close)}
      beside={
        <button type="button" onClick={close}>
          Cancel
        </button>
      }
    >
      <Field label="Entry as JSON" name="entry" initial={pretty(content)} rows={14} required />
    </Form>
  ) : (
    <>
      <pre tabIndex={0}>{pretty(content)}</pre>
      <div class="actions">
        <button onClick={() => setEdited(entry)}>Edit</button>
        <Destroy
          question="Delete this entry?"
          action={() => apply(remove(path, { cas }), changed)}
        />
      </div>
    </>
  );
}

export const ConfigEntries = () => (
  <Collection
    source={allKinds()}
    one="config entry"
    many="config entries"
    isSorted
    purpose="Config entries set defaults and routes for services"
    item={(entry) => ({
      key: `${entry.Kind}/${nameOf(entry)}`,
      title: nameOf(entry),
      notes: [entry.Kind, `Version ${entry.ModifyIndex}`],
      body: () => <EntryBody entry={entry} />,
    })}
  >
    <Card title="New entry">
      <Form
        button="Create"
        onSubmit={(field) =>
          apply(store(field("entry"), 0), "This entry exists already.").then(() => "Created")
        }
      >
        <Field
          label="JSON"
          name="entry"
          rows={8}
          initial={pretty({ Kind: "service-defaults", Name: "web", Protocol: "http" })}
          required
        />
      </Form>
    </Card>
  </Collection>
);
