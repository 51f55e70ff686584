import { call } from "../../api/client";
import { shown } from "../../api/live";
import { blocking, LIST } from "../../api/sources";
import { duration } from "../../model/format";
import { Command } from "../../parts/copy";
import type { Item } from "../../parts/disclosures";
import { Destroy } from "../../parts/forms";
import { Facts } from "../../parts/layout";
import { href } from "../../state/router";
import { Collection } from "./collection";

export interface Session {
  ID: string;
  Name: string;
  Node: string;
  TTL: string;
  Behavior: string;
  /** In nanoseconds. */
  LockDelay: number;
  NodeChecks?: string[] | null;
  ServiceChecks?: { ID: string }[] | null;
}

function SessionBody({ ID, Node, Behavior, LockDelay, NodeChecks, ServiceChecks }: Session) {
  const fate = Behavior === "delete" ? "deleted" : "released";
  return (
    <>
      <Facts
        of={{
          ID: <code>{ID}</code>,
          Node: <a href={href("node", Node)}>{Node}</a>,
          Checks: [...(NodeChecks ?? []), ...(ServiceChecks ?? []).map((check) => check.ID)].join(
            ", ",
          ),
          "When it ends": `its keys are ${fate}`,
          "Lock delay": duration(LockDelay / 1e6),
        }}
      />
      <div class="actions">
        <Destroy
          label="End session"
          question={`Its keys will be ${fate}.`}
          action={() => shown(call(`session/destroy/${ID}`, { method: "PUT" }))}
        />
      </div>
    </>
  );
}

export const sessionItem = (session: Session): Item => ({
  key: session.ID,
  title: session.Name || session.ID,
  notes: [session.Node, session.TTL ? `TTL ${session.TTL}` : "no TTL"],
  body: () => <SessionBody {...session} />,
});

export const Sessions = () => (
  <Collection
    source={blocking<Session[]>("session/list", LIST)}
    one="session"
    item={sessionItem}
    purpose="A session holds locks for as long as its owner is healthy"
    hint={<Command line="lictor lock jobs/report sleep 60" />}
  />
);
