import { useLive } from "../../api/live";
import { blocking, LIST, polled } from "../../api/sources";
import { Field, Form, type Fields } from "../../parts/forms";
import { Card } from "../../parts/layout";
import { Problem } from "../../parts/loaded";
import { Collection } from "../more/collection";
import { DeleteObject, saveObject, type Link } from "./grants";

interface Policy extends Link {
  Description: string;
  Datacenters?: string[] | null;
  /** Not in lists. */
  Rules?: string;
}

function PolicyForm({ policy }: { policy?: Policy }) {
  async function save(field: Fields) {
    await saveObject("policy", policy?.ID, {
      ...policy,
      Name: field("name"),
      Description: field("description"),
      Rules: field("rules"),
    });
    return policy ? "Saved" : "Created";
  }
  return (
    <Form
      button={policy ? "Save" : "Create"}
      onSubmit={save}
      resets={!policy}
      beside={<DeleteObject kind="policy" id={policy?.ID} />}
    >
      <Field label="Name" name="name" initial={policy?.Name} required />
      <Field label="Description" name="description" initial={policy?.Description} />
      <Field
        label="Rules"
        name="rules"
        initial={policy?.Rules}
        rows={8}
        placeholder={'service_prefix "" {\n  policy = "read"\n}'}
      />
    </Form>
  );
}

function PolicyBody({ id }: { id: string }) {
  const { reading, error } = useLive(polled<Policy>(`acl/policy/${id}`, 10_000));
  return reading ? <PolicyForm policy={reading.value} /> : <Problem error={error} />;
}

export const Policies = () => (
  <Collection
    source={blocking<Policy[]>("acl/policies", LIST)}
    one="policy"
    many="policies"
    purpose="A policy is a set of rules"
    item={({ ID, Name, Description, Datacenters }) => ({
      key: ID,
      title: Name,
      notes: [Description, Datacenters?.join(", ") || "all datacenters"],
      body: () => <PolicyBody id={ID} />,
    })}
  >
    <Card title="New policy">
      <PolicyForm />
    </Card>
  </Collection>
);
