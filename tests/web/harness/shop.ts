// A catalog that looks like a company's.
import type { Agent } from "./agent";

const TEAMS =
  "checkout search price media export login map parcel ticket audit feed cart stock mail order review billing profile report coupon".split(
    " ",
  );
const PARTS = "api queue web grpc batch worker proxy db store cache sync index gateway".split(" ");
const NODES = 60;
const OPERATIONS_PER_TRANSACTION = 128;

export const OUTPUTS = [
  'HTTP GET http://10.20.0.1:9000/health: 503 Service Unavailable Output: {"status":"down","database":"no free connections (100 of 100 in use)"}',
  "ERROR: replica lag is 341 s, limit 60 s",
  "dial tcp 10.20.2.14:8080: connect: connection refused",
  "TTL expired",
  "context deadline exceeded",
];

export function serviceName(i: number): string {
  const round = Math.floor(i / (TEAMS.length * PARTS.length));
  return `${TEAMS[i % TEAMS.length]}-${PARTS[i % PARTS.length]}${round ? `-${round}` : ""}`;
}

const nodeName = (i: number) => `${["west", "north", "south"][i % 3]}-${10 + (i % NODES)}`;

export const range = (from: number, to: number) =>
  Array.from({ length: to - from }, (_, i) => from + i);

function check(service: number, instance: number, Status: string, Output: string) {
  const ServiceID = `${serviceName(service)}.${instance + 1}`;
  return {
    Check: {
      Verb: "set",
      Check: {
        Node: nodeName(service * 7 + instance),
        CheckID: ServiceID,
        Name: "HTTP on :9000",
        ServiceID,
        Status,
        Output,
      },
    },
  };
}

function instanceOperations(service: number, instance: number) {
  const health = check(service, instance, "passing", "200 OK");
  const { Node, ServiceID: ID } = health.Check.Check;
  const Service = {
    ID,
    Service: serviceName(service),
    Port: 9000,
    Tags: [instance === 1 ? "canary" : "stable"],
    Meta: { version: "3.0.2" },
    Weights: { Passing: 10, Warning: 1 },
  };
  return [{ Service: { Verb: "set", Node, Service } }, health];
}

/** Registers the services with these numbers. The first 300 have two to seven instances. */
export async function registerShop(agent: Agent, from: number, to: number) {
  const operations = [
    ...range(0, from === 0 ? NODES : 0).map((i) => ({
      Node: {
        Verb: "set",
        Node: {
          Node: nodeName(i),
          Address: `10.20.${i % 3}.${i + 1}`,
          Meta: { rack: `r${i % 8}` },
        },
      },
    })),
    ...range(from, to).flatMap((i) =>
      range(0, i < 300 ? 7 - (i % 6) : 1).flatMap((instance) => instanceOperations(i, instance)),
    ),
  ];
  while (operations.length > 0)
    await agent.put("txn", operations.splice(0, OPERATIONS_PER_TRANSACTION));
}

export const setHealth = (
  agent: Agent,
  service: number,
  instance: number,
  status: string,
  output = "",
) => agent.put("txn", [check(service, instance, status, output)]);

export const fillDisk = (agent: Agent, Node: string) =>
  agent.put("txn", [
    {
      Check: {
        Verb: "set",
        Check: {
          Node,
          CheckID: "disk",
          Name: "Disk",
          Status: "warning",
          Output: "disk /var is 87 % full (limit 85 %)",
        },
      },
    },
  ]);
