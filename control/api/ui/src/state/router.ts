import { useLayoutEffect, useState } from "preact/hooks";
import { formatRoute, parseFragment, parseRoute, type Page } from "../model/routes";
import { LOCAL_DATACENTER } from "./session";
import { Store, useStore } from "./store";

/** Where the reader was on a page when they left it. */
interface Place {
  scrollY: number;
  link?: string;
}

const BASE = new URL(document.baseURI).pathname;
/** Browsers limit how often the address may change. */
const ADDRESS_DELAY_MS = 300;
const RESTORE_FRAMES = 30;

const currentRoute = () => parseRoute(location.pathname.slice(BASE.length), LOCAL_DATACENTER);

export const route = new Store(currentRoute());

/** The query of the address, ahead of it by up to ADDRESS_DELAY_MS. */
let query = new URLSearchParams(location.search);
let addressTimer = 0;

export const href = (page: Page, name = "", datacenter = route.value.datacenter) =>
  BASE + formatRoute({ datacenter, page, name });

function writeAddress(place: Place | null = null): void {
  const search = String(query);
  history.replaceState(place, "", location.pathname + (search && `?${search}`));
}

function readAddress(): void {
  clearTimeout(addressTimer);
  query = new URLSearchParams(location.search);
  route.set(currentRoute());
}

export function navigate(link: string): void {
  writeAddress({ scrollY, link });
  history.pushState(null, "", link);
  readAddress();
  scrollTo(0, 0);
  document.querySelector("main")?.focus({ preventScroll: true });
}

/** Prepares a navigation that follows a request. It lapses if the reader goes elsewhere first. */
export function planNavigation(link: string): () => void {
  const from = route.value;
  return () => {
    if (route.value === from) navigate(link);
  };
}

// A long list draws its rows only after it has been scrolled to them, so this may take some frames.
function restore(place: Place, framesLeft: number): void {
  if (history.state?.link !== place.link) return;
  scrollTo(0, place.scrollY);
  const link = [...document.links].find((link) => link.href === place.link);
  if (link) link.focus({ preventScroll: true });
  else if (framesLeft > 0) requestAnimationFrame(() => restore(place, framesLeft - 1));
}

function onClick(event: MouseEvent): void {
  const link = (event.target as Element).closest("a");
  const isPlain = !(
    event.button ||
    event.ctrlKey ||
    event.metaKey ||
    event.shiftKey ||
    event.altKey
  );
  if (!isPlain || !link?.href.startsWith(document.baseURI)) return;
  event.preventDefault();
  navigate(link.href);
}

export function startRouter(): void {
  if (location.pathname === BASE) {
    const first = parseFragment(location.hash, LOCAL_DATACENTER) ?? route.value;
    history.replaceState(null, "", BASE + formatRoute(first) + location.search);
    readAddress();
  }
  addEventListener("click", onClick);
  addEventListener("popstate", ({ state }) => {
    readAddress();
    if (state) requestAnimationFrame(() => restore(state, RESTORE_FRAMES));
  });
}

/** State that is kept in the address's query, so that a link to it can be shared. */
export function useParameter(name: string): [string, (value: string) => void] {
  const read = () => query.get(name) ?? "";
  const [value, setValue] = useState(read);
  useLayoutEffect(() => setValue(read), [useStore(route)]);

  function change(next: string) {
    if (next) query.set(name, next);
    else query.delete(name);
    clearTimeout(addressTimer);
    addressTimer = window.setTimeout(() => writeAddress(), ADDRESS_DELAY_MS);
    setValue(next);
  }
  return [value, change];
}
