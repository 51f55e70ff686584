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

/** In place of "kv", with a "~" before each part of the key. */
const ESCAPED_KEYS = "kv~";

/** Browsers and the agent take an empty, "." or ".." part out of a path, which names another key. */
export const fitsPath = (key: string) => !/(^|\/)(\.{0,2}\/|\.\.?$)/.test(key);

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
  if (section === ESCAPED_KEYS) {
    const { page, name } = parseKeys(rest);
    return { page, name: name.replace(/(^|\/)~/g, "$1") };
  }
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

export const encodeKey = (key: string) => encodeURIComponent(key).replaceAll("%2F", "/");

const keyPath = (key: string) =>
  fitsPath(key)
    ? `kv/${encodeKey(key)}`
    : `${ESCAPED_KEYS}/${encodeKey(key).replace(/[^/]*\/|[^/]+/g, "~$&")}`;

function formatPage(page: Page, name: string): string {
  if (page === "key") return `${keyPath(name)}/edit`;
  if (page === "newKey") return `${keyPath(name)}create`;
  if (name === "") return PATHS[page];
  return page === "folder" ? keyPath(name) : `${PATHS[page]}/${encodeURIComponent(name)}`;
}

export const formatRoute = ({ datacenter, page, name }: Route) =>
  `${encodeURIComponent(datacenter)}/${formatPage(page, name)}`;
