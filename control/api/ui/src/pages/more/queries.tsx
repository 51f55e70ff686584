import { call, remove } from "../../api/client";
import { shown } from "../../api/live";
import { blocking, LIST } from "../../api/sources";
import { hostPort, plural } from "../../model/format";
import { Destroy, Field, Form, type Fields } from "../../parts/forms";
import { Card, Facts, Table } from "../../parts/layout";
import { href } from "../../state/router";
import { Dig } from "../catalog/in-dns";
import { Collection } from "./collection";

interface Query {
  ID: string;
  Name: string;
  Template: { Type: string; Regexp: string };
  Service: {
    Service: string;
    Tags: string[] | null;
    OnlyPassing: boolean;
    Near: string;
    Failover: { NearestN: number; Datacenters: string[] | null };
  };
  DNS: { TTL: string };
}

interface Execution {
  Service: string;
  Datacenter: string;
  Failovers: number;
  Nodes:
    | {
        Node: { Node: string; Address: string };
        Service: { ID: string; Address: string; Port: number };
      }[]
    | null;
}

async function execute(name: string) {
  const { Service, Datacenter, Failovers, Nodes } = await call<Execution>(
    `query/${encodeURIComponent(name)}/execute`,
  );
  const rows = (Nodes ?? []).map(({ Node, Service }) => [
    Service.ID,
    hostPort(Service.Address || Node.Address, Service.Port),
    Node.Node,
  ]);
  return (
    <>
      <p>
        {plural(rows.length, "instance")} of{" "}
        <a href={href("service", Service, Datacenter)}>{Service}</a> in {Datacenter}
        {Failovers > 0 && `, after ${plural(Failovers, "failover")}`}.
      </p>
      {rows.length > 0 && (
        <Table label="Result" head={["Instance", "Address", "Node"]} rows={rows} />
      )}
    </>
  );
}

const QueryBody = ({ ID, Name, Template, Service, DNS }: Query) => (
  <>
    <Facts
      of={{
        ID: <code>{ID}</code>,
        Pattern: Template.Regexp,
        Tags: Service.Tags?.join(", "),
        "With a warning": Service.OnlyPassing ? "left out" : "answered",
        "Nearest to": Service.Near,
        "Fails over to": [
          Service.Failover.NearestN && `the nearest ${Service.Failover.NearestN}`,
          ...(Service.Failover.Datacenters ?? []),
        ]
          .filter(Boolean)
          .join(", "),
        TTL: DNS.TTL,
      }}
    />
    {!Template.Type && <Dig prefix={`${Name || ID}.query`} type="SRV" />}
    <Form
      button="Try it"
      onSubmit={(field) => execute(field("name") || ID)}
      beside={<Destroy question="Delete this query?" action={() => shown(remove(`query/${ID}`))} />}
    >
      {Template.Type && <Field label="Name to look up" name="name" initial={Name} required />}
    </Form>
  </>
);

async function create(field: Fields) {
  const Failover = { Datacenters: field("failover").match(/[^\s,]+/g) };
  const body = JSON.stringify({
    Name: field("name"),
    Service: { Service: field("service"), Failover },
  });
  await shown(call("query", { method: "POST", body }));
  return "Created";
}

export const Queries = () => (
  <Collection
    source={blocking<Query[]>("query", LIST)}
    one="prepared query"
    many="prepared queries"
    purpose="A prepared query is a DNS name that can fail over to other datacenters"
    item={(query) => ({
      key: query.ID,
      title: query.Name || query.ID,
      notes: [query.Service.Service, query.Template.Type && "template"],
      body: () => <QueryBody {...query} />,
    })}
  >
    <Card title="New query">
      <Form button="Create" resets onSubmit={create}>
        <Field label="Name" name="name" required />
        <Field label="Service" name="service" required />
        <Field label="Fail over to" name="failover" placeholder="dc2, dc3" />
      </Form>
    </Card>
  </Collection>
);
