import { Fragment, type ComponentChildren, type FunctionComponent } from "preact";
import { useErrorBoundary } from "preact/hooks";
import type { Page, Route } from "./model/routes";
import { Navigation } from "./navigation";
import { AuthMethods } from "./pages/access/auth-methods";
import { Login } from "./pages/access/login";
import { Policies } from "./pages/access/policies";
import { Roles } from "./pages/access/roles";
import { Tokens } from "./pages/access/tokens";
import { Why } from "./pages/access/why";
import { Nodes, Services } from "./pages/catalog/lists";
import { NodePage } from "./pages/catalog/node";
import { ServicePage } from "./pages/catalog/service";
import { Cluster } from "./pages/cluster";
import { Dns } from "./pages/dns/dns";
import { Keys } from "./pages/keys/keys";
import { ConfigEntries } from "./pages/more/config-entries";
import { Events } from "./pages/more/events";
import { HealthTraffic } from "./pages/more/health-traffic";
import { Intentions } from "./pages/more/intentions";
import { More } from "./pages/more/more";
import { Queries } from "./pages/more/queries";
import { Sessions } from "./pages/more/sessions";
import { Heading } from "./parts/layout";
import { href, route } from "./state/router";
import { token } from "./state/session";
import { useStore } from "./state/store";

const Unknown = () => (
  <Heading title="There is no such page">
    <a href={href("services")}>Show the services</a>
  </Heading>
);

const PAGES: Record<Page, FunctionComponent<Route>> = {
  services: Services,
  service: ServicePage,
  nodes: Nodes,
  node: NodePage,
  folder: Keys,
  key: Keys,
  newKey: Keys,
  dns: Dns,
  cluster: Cluster,
  more: More,
  sessions: Sessions,
  queries: Queries,
  events: Events,
  intentions: Intentions,
  config: ConfigEntries,
  traffic: HealthTraffic,
  tokens: Tokens,
  policies: Policies,
  roles: Roles,
  methods: AuthMethods,
  why: Why,
  login: Login,
  unknown: Unknown,
};

/** An answer of an unexpected shape costs one page, not the navigation. */
function Boundary({ children }: { children: ComponentChildren }) {
  const [error] = useErrorBoundary((error) => reportError(error));
  return error ? (
    <Heading title="This page cannot be shown">{String(error)}</Heading>
  ) : (
    <>{children}</>
  );
}

export function App() {
  const current = useStore(route);
  const Content = PAGES[current.page];
  // The keys make another token or address start afresh.
  return (
    <Fragment key={useStore(token)}>
      <button class="skip" onClick={() => document.querySelector("main")?.focus()}>
        Skip to the content
      </button>
      <Navigation {...current} />
      <main tabIndex={-1} aria-labelledby="title">
        <Boundary key={JSON.stringify(current)}>
          <Content {...current} />
        </Boundary>
      </main>
    </Fragment>
  );
}
