// Addresses below the page's base, such as "dc1/services/web". They are Consul's where it has them.

const PATHS = {
  services: "services",
  service: "services",
  nodes: "nodes",
  node: "nodes",
  folder: "kv",
  key: "kv",
  newKey: "kv",
  dns: "dns",
  cluster: "cluster",
  more: "more",
  sessions: "sessions",
  queries: "queries",
  events: "events",
  intentions: "intentions",
  config: "config",
  traffic: "health-traffic",
  tokens: "acls/tokens",
  policies: "acls/policies",
  roles: "acls/roles",
  methods: "acls/auth-methods",
  why: "acls/why",
  login: "login",
  unknown: "unknown",
};

export type Page = keyof typeof PATHS;

export interface Route {
  datacenter: string;
  page: Page;
  /** Of the service, node, key or folder, or of the item to open in a list. */
  name: string;
  /** "node/id" of the instance to open. */
  instance?: string;
}

/** Pages of Consul's whose content is on another page here. */
const ALIASES = new Map<string, Page>([
  ["", "services"],
  ["overview", "cluster"],
  ["peers", "cluster"],
  ["acls", "tokens"],
  ["routing-config", "config"],
]);

function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

function parseKeys(segments: string[]): Omit<Route, "datacenter"> {
  const asFolder = (path: string) => (path === "" || path.endsWith("/") ? path : `${path}/`);
  const parent = segments.slice(0, -1).join("/");
  if (segments.at(-1) === "edit" && parent) return { page: "key", name: parent };
  if (segments.at(-1) === "create") return { page: "newKey", name: asFolder(parent) };
  return { page: "folder", name: asFolder(segments.join("/")) };
}

function parsePage([section = "", ...rest]: string[]): Omit<Route, "datacenter"> {
  if (section === "kv") return parseKeys(rest);
  if (section === "acls" && rest[0]) section += `/${rest.shift()}`;
  const [name = "", tab, node, id] = rest;
  if (section === "nodes" && name) return { page: "node", name };
  if (section === "services" && name) {
    return {
      page: "service",
      name,
      ...(tab === "instances" && id && { instance: `${node}/${id}` }),
    };
  }
  const page = (Object.keys(PATHS) as Page[]).find((page) => PATHS[page] === section);
  return { page: page ?? ALIASES.get(section) ?? "unknown", name };
}

export function parseRoute(path: string, localDatacenter: string): Route {
  if (path === "settings") return { datacenter: localDatacenter, page: "more", name: "" };
  const bare = path.replace(/^([_~]default\/)+|^index\.html$/, "");
  const [datacenter, ...rest] = bare.split("/").map(decode);
  return { datacenter: datacenter || localDatacenter, ...parsePage(rest) };
}

/** The addresses of release 0.1, such as "#service/web". */
export function parseFragment(fragment: string, datacenter: string): Route | undefined {
  if (fragment === "#health") return { datacenter, page: "traffic", name: "" };
  const [, section, rest = ""] = /^#(service|node)s?(\/.*)?$/.exec(fragment) ?? [];
  return section ? parseRoute(`/${section}s${rest}`, datacenter) : undefined;
}

/** Slashes stay readable, unless the browser would resolve "." or ".." between them. */
export function encodeKey(key: string): string {
  const encoded = encodeURIComponent(key);
  return /(^|\/)\.\.?(\/|$)/.test(key) ? encoded : encoded.replaceAll("%2F", "/");
}

export function formatRoute({ datacenter, page, name }: Route): string {
  const path = `${encodeURIComponent(datacenter)}/${PATHS[page]}`;
  if (page === "key") return `${path}/${encodeKey(name)}/edit`;
  if (page === "newKey") return `${path}/${encodeKey(name)}create`;
  if (name === "") return path;
  return `${path}/${page === "folder" ? encodeKey(name) : encodeURIComponent(name)}`;
}
