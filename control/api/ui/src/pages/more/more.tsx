import type { Page } from "../../model/routes";
import { Heading, Section } from "../../parts/layout";
import { href } from "../../state/router";
import { HAS_ACLS } from "../../state/session";

type Tile = [page: Page, title: string, purpose: string];

const GENERAL: Tile[] = [
  ["sessions", "Sessions", "Who can hold locks, and for how long"],
  ["queries", "Prepared queries", "Lookups with failover; try them"],
  ["events", "Events", "What was announced to all agents"],
  ["intentions", "Intentions", "Which service may connect to which"],
  ["config", "Config entries", "Defaults, routers, resolvers, gateways"],
  ["traffic", "Health traffic", "How soon a failure reaches DNS"],
];

const ACCESS: Tile[] = [
  ["login", "Your token", "Log in or out"],
  ["tokens", "Tokens", "Who has access"],
  ["policies", "Policies", "Rules that grant and deny"],
  ["roles", "Roles", "Policies under one name"],
  ["methods", "Auth methods", "Where logins come from"],
  ["why", "Why?", "The rule that allows or denies a request"],
];

const Tiles = ({ tiles }: { tiles: Tile[] }) => (
  <div class="cards tiles">
    {tiles.map(([page, title, purpose]) => (
      <a class="panel" data-row href={href(page)}>
        <strong>{title}</strong> <span class="dim">{purpose}</span>
      </a>
    ))}
  </div>
);

export const More = () => (
  <>
    <Heading title="More" />
    <div class="stack">
      <Tiles tiles={GENERAL} />
      <Section title="Access control">
        {HAS_ACLS ? (
          <Tiles tiles={ACCESS} />
        ) : (
          <p class="dim">
            ACLs are off: whoever reaches this agent may read and change everything.{" "}
            <code>acl.enabled</code> turns them on.
          </p>
        )}
      </Section>
      <Section title="Keyboard">
        <div class="links dim">
          <span>
            <kbd>/</kbd> searches
          </span>
          <span>
            <kbd>j</kbd> <kbd>k</kbd> or arrows move
          </span>
          <span>
            <kbd>Enter</kbd> opens
          </span>
          <span>
            <kbd>Ctrl S</kbd> saves a key
          </span>
        </div>
      </Section>
    </div>
  </>
);
