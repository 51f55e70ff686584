import { Store } from "./store";

// The agent writes these into index.html.
const settings = document.documentElement.dataset;
export const LOCAL_DATACENTER = settings.datacenter ?? "";
export const HAS_ACLS = settings.acls === "true";

/** The token lasts as long as the tab and travels in a header: never in a cookie or a URL. */
export const token = new Store(sessionStorage.getItem("token") ?? "");
token.subscribe((secret) => sessionStorage.setItem("token", secret));
