import { datacenters, dnsSettings } from "./api/agent";
import { useValue } from "./api/live";
import type { Page, Route } from "./model/routes";
import { Icon, type IconName } from "./parts/icons";
import { LoginLink } from "./parts/loaded";
import { href, navigate } from "./state/router";
import { HAS_ACLS, token } from "./state/session";

const SECTIONS: [Page, string, IconName][] = [
  ["services", "Services", "services"],
  ["nodes", "Nodes", "nodes"],
  ["folder", "Keys", "keys"],
  ["dns", "DNS", "dns"],
  ["cluster", "Cluster", "cluster"],
  ["more", "More", "more"],
];

const PARENTS: Partial<Record<Page, Page>> = {
  service: "services",
  node: "nodes",
  key: "folder",
  newKey: "folder",
};

const LOGO = document.querySelector<HTMLLinkElement>("link[rel=icon]")?.href;

const sectionOf = (page: Page) =>
  SECTIONS.some(([section]) => section === page) ? page : (PARENTS[page] ?? "more");

function Whereabouts({ datacenter, page }: Route) {
  const known = [...new Set([datacenter, ...(useValue(datacenters()) ?? [])])].sort();
  const agent = useValue(dnsSettings());
  return (
    <div class="whereabouts">
      {known.length === 1 ? (
        <strong>{datacenter}</strong>
      ) : (
        <select
          aria-label="Datacenter"
          value={datacenter}
          onChange={(event) => navigate(href(PARENTS[page] ?? page, "", event.currentTarget.value))}
        >
          {known.map((name) => (
            <option key={name} value={name}>
              {name}
            </option>
          ))}
        </select>
      )}
      <span class="dim" title="The agent that serves this page">
        {agent?.Node}
      </span>
      {token.value ? (
        <a href={href("login")}>Your token</a>
      ) : (
        HAS_ACLS && page !== "login" && <LoginLink />
      )}
    </div>
  );
}

export const Navigation = (route: Route) => (
  <header class="sidebar">
    <a class="brand" href={href("services")}>
      <img src={LOGO} alt="" width="24" height="24" />
      Lictor
    </a>
    <nav aria-label="Sections">
      {SECTIONS.map(([page, label, icon]) => (
        <a href={href(page)} aria-current={sectionOf(route.page) === page ? "page" : undefined}>
          <Icon name={icon} />
          {label}
        </a>
      ))}
    </nav>
    <Whereabouts {...route} />
  </header>
);
