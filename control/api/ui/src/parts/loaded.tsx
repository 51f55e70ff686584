// The states that every page has: loading, refused, agent away, no leader.
import type { ComponentChildren } from "preact";
import type { ApiError } from "../api/client";
import type { Live } from "../api/live";
import { timeOfDay } from "../model/format";
import { href } from "../state/router";
import { HAS_ACLS, token } from "../state/session";
import { Mark } from "./icons";
import { Heading } from "./layout";

const NO_LEADER = "The cluster has no leader";

export function LoginLink({ isButton }: { isButton?: boolean }) {
  const back = encodeURIComponent(location.pathname + location.search);
  return (
    <a class={isButton ? "button primary" : undefined} href={`${href("login")}?back=${back}`}>
      {token.value ? "Use another token" : "Log in"}
    </a>
  );
}

/** Where nothing is found, ACLs may be why: the agent does not tell that to everybody. */
export const MaybeHidden = () =>
  HAS_ACLS ? (
    <p>
      Only what {token.value ? "this token may read" : "may be read without a token"} is shown.{" "}
      <LoginLink />
    </p>
  ) : null;

export const Problem = ({ error }: { error?: ApiError }) =>
  error ? (
    <p class="notice critical" role="alert">
      {error.message} {error.status === 403 && <LoginLink />}
    </p>
  ) : null;

function titleOf({ status, message }: ApiError, what: string): string {
  if (status === 0) return message;
  if (status === 401 && !HAS_ACLS) return "ACLs are off";
  if (message.includes("No cluster leader")) return NO_LEADER;
  if (message.includes("No known Consul servers")) return "The agent knows no server";
  if (message.includes("ACL not found")) return "This token is not valid";
  if (status !== 403) return `The agent cannot show ${what}`;
  return refusalOf(what);
}

function outageOf({ reading, readAt = 0, error }: Live<unknown>, what: string): string {
  if (error) return `${titleOf(error, what)}. This is how it was at ${timeOfDay(readAt)}.`;
  return reading?.lacksLeader
    ? `${NO_LEADER}. This is the last state that its servers agreed on.`
    : "";
}

export const refusalOf = (what: string) =>
  token.value ? `This token may not read ${what}` : `Log in to see ${what}`;

export const Refused = ({ title, reason }: { title: string; reason: string }) => (
  <div class="narrow">
    <Heading title={title}>{reason}</Heading>
    <div class="actions">
      <LoginLink isButton />
    </div>
  </div>
);

export const Skeleton = () => (
  <div class="skeleton" role="status" aria-label="Loading">
    <div />
    <div />
    <div />
    <div />
  </div>
);

interface LoadedProps<T> {
  live: Live<T>;
  /** Completes "This token may not read …". */
  what: string;
  children: (value: T) => ComponentChildren;
}

export function Loaded<T>({ live, what, children }: LoadedProps<T>) {
  const { reading, error } = live;
  if (!reading) {
    if (!error) return <Skeleton />;
    const title = titleOf(error, what);
    if (error.status === 403) return <Refused title={title} reason={error.message} />;
    return (
      <Heading title={title}>
        {error.status === 0 ? "The page keeps trying." : error.message}
      </Heading>
    );
  }
  const outage = outageOf(live, what);
  return (
    <>
      <div role="alert">
        {outage && (
          <p class="outage warning" title={error?.message}>
            <Mark status="warning" label="" />
            {outage}
          </p>
        )}
      </div>
      {children(reading.value)}
      {reading.isFiltered && (
        <p class="footnote">
          ACLs hide a part of {what}. <LoginLink />
        </p>
      )}
    </>
  );
}
