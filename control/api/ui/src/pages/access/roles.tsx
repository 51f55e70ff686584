import { blocking, LIST } from "../../api/sources";
import { Field, Form, type Fields } from "../../parts/forms";
import { Card } from "../../parts/layout";
import { Collection } from "../more/collection";
import {
  chosenLinks,
  DeleteObject,
  describeGrants,
  LinkChoice,
  saveObject,
  type Grants,
  type Link,
} from "./grants";

interface Role extends Link, Grants {
  Description: string;
}

function RoleForm({ role }: { role?: Role }) {
  async function save(field: Fields, data: FormData) {
    await saveObject("role", role?.ID, {
      ...role,
      Name: field("name"),
      Description: field("description"),
      Policies: chosenLinks(data, "Policies"),
    });
    return role ? "Saved" : "Created";
  }
  return (
    <Form
      button={role ? "Save" : "Create"}
      onSubmit={save}
      resets={!role}
      beside={<DeleteObject kind="role" id={role?.ID} />}
    >
      <Field label="Name" name="name" initial={role?.Name} required />
      <Field label="Description" name="description" initial={role?.Description} />
      <LinkChoice kind="Policies" of={role} />
    </Form>
  );
}

export const Roles = () => (
  <Collection
    source={blocking<Role[]>("acl/roles", LIST)}
    one="role"
    purpose="A role gives many tokens the same policies"
    item={(role) => ({
      key: role.ID,
      title: role.Name,
      notes: [describeGrants(role), role.Description],
      body: () => <RoleForm role={role} />,
    })}
  >
    <Card title="New role">
      <RoleForm />
    </Card>
  </Collection>
);
