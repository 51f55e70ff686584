// What tokens and roles have in common: links to policies and roles, and identities.
import { useState } from "preact/hooks";
import { put, remove } from "../../api/client";
import { shown, useValue } from "../../api/live";
import { LIST, polled } from "../../api/sources";
import { compareText } from "../../model/format";
import { Destroy } from "../../parts/forms";

export interface Link {
  ID: string;
  Name: string;
}

export interface Grants {
  Policies?: Link[] | null;
  Roles?: Link[] | null;
  ServiceIdentities?: { ServiceName: string }[];
  NodeIdentities?: { NodeName: string }[];
  TemplatedPolicies?: { TemplateName: string }[];
}

export interface Token extends Grants {
  AccessorID: string;
  SecretID?: string;
  Description: string;
  Local: boolean;
  AuthMethod?: string;
  CreateTime: string;
  ExpirationTime?: string;
}

type Kind = "token" | "policy" | "role";

export const describeGrants = (grants: Grants) =>
  [
    grants.Policies?.map(({ Name }) => Name),
    grants.Roles?.map(({ Name }) => `role ${Name}`),
    grants.ServiceIdentities?.map(({ ServiceName }) => `service ${ServiceName}`),
    grants.NodeIdentities?.map(({ NodeName }) => `node ${NodeName}`),
    grants.TemplatedPolicies?.map(({ TemplateName }) => TemplateName),
  ]
    .flatMap((names) => names ?? [])
    .join(", ") || "no policies";

/** Creates the object, or replaces the one with that ID. */
export const saveObject = <T,>(kind: Kind, id: string | undefined, object: unknown) =>
  shown(put<T>(id ? `acl/${kind}/${id}` : `acl/${kind}`, object));

/** Built-in objects, whose IDs begin with zeros, cannot be deleted. */
export const DeleteObject = ({ kind, id }: { kind: Kind; id?: string }) =>
  id && !id.startsWith("00000000-0000-") ? (
    <Destroy
      question={`Whoever uses this ${kind} loses its rights.`}
      action={() => shown(remove(`acl/${kind}/${id}`))}
    />
  ) : null;

export const chosenLinks = (data: FormData, kind: "Policies" | "Roles") =>
  data.getAll(kind).map((ID) => ({ ID }));

export function LinkChoice({ kind, of }: { kind: "Policies" | "Roles"; of?: Grants }) {
  const linked = of?.[kind] ?? [];
  const [changes, setChanges] = useState<Record<string, boolean>>({});
  const listed = useValue(polled<Link[]>(`acl/${kind.toLowerCase()}`, 10_000, LIST)) ?? [];
  // Those that are linked are offered even before the list has come, or saving would drop them.
  const offered = [...new Map([...linked, ...listed].map((link) => [link.ID, link])).values()];
  if (offered.length === 0) return null;
  return (
    <fieldset>
      <legend>{kind}</legend>
      {offered
        .sort((a, b) => compareText(a.Name, b.Name))
        .map(({ ID, Name }) => (
          <label key={ID}>
            <input
              type="checkbox"
              name={kind}
              value={ID}
              checked={changes[ID] ?? linked.some((link) => link.ID === ID)}
              onChange={(event) => setChanges({ ...changes, [ID]: event.currentTarget.checked })}
            />
            {Name}
          </label>
        ))}
    </fieldset>
  );
}
