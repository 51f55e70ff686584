import { useLive } from "../../api/live";
import { blocking, LIST, polled } from "../../api/sources";
import { Command } from "../../parts/copy";
import { Table } from "../../parts/layout";
import { Problem } from "../../parts/loaded";
import { Collection } from "../more/collection";

interface AuthMethod {
  Name: string;
  Type: string;
  Description?: string;
}

interface BindingRule {
  Selector: string;
  BindType: string;
  BindName: string;
}

function BindingRules({ method }: { method: string }) {
  const { reading, error } = useLive(
    polled<BindingRule[]>("acl/binding-rules", 10_000, { ...LIST, query: { authmethod: method } }),
  );
  if (!reading) return <Problem error={error} />;
  if (reading.value.length === 0)
    return <p class="dim">It has no binding rule, so nobody can log in with it.</p>;
  return (
    <Table
      label="Binding rules"
      head={["Who", "Gets"]}
      rows={reading.value.map((rule) => [
        rule.Selector || "everybody",
        `${rule.BindType} ${rule.BindName}`,
      ])}
    />
  );
}

export const AuthMethods = () => (
  <Collection
    source={blocking<AuthMethod[]>("acl/auth-methods", LIST)}
    one="auth method"
    purpose="An auth method trades another system's proof of identity for a token"
    hint={<Command line="lictor acl auth-method create -help" />}
    item={({ Name, Type, Description = "" }) => ({
      key: Name,
      title: Name,
      notes: [Description, Type],
      body: () => <BindingRules method={Name} />,
    })}
  />
);
