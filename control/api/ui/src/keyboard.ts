// "/" searches; the arrows, j and k move among the elements marked data-row; Enter opens.

const STEPS: Record<string, number> = { ArrowDown: 1, j: 1, ArrowUp: -1, k: -1 };

const searchField = () => document.querySelector<HTMLElement>("input[type=search]");
const rows = () => [...document.querySelectorAll<HTMLElement>("[data-row]")];

function neighbour(from: HTMLElement, step: number) {
  const all = rows();
  const place = all.includes(from)
    ? all.indexOf(from)
    : all.findIndex((row) => row.matches("[aria-current]"));
  if (place < 0) return all.find((row) => row.getBoundingClientRect().top >= 0);
  return place + step < 0 ? searchField() : all[place + step];
}

function destination(key: string, from: HTMLElement) {
  if (from === searchField()) return key === "ArrowDown" || key === "Enter" ? rows()[0] : null;
  if (from.matches("input, textarea, select, pre")) return null;
  if (key === "/") return searchField();
  // Arrows go on scrolling pages that are more than one list.
  const scrolls =
    key.startsWith("Arrow") &&
    !from.matches("[data-row]") &&
    !document.querySelector(".health-table");
  const step = STEPS[key];
  return step && !scrolls ? neighbour(from, step) : null;
}

export function onShortcut(event: KeyboardEvent): void {
  if (event.ctrlKey || event.metaKey || event.altKey || event.isComposing) return;
  const next = destination(event.key, event.target as HTMLElement);
  if (!next) return;
  event.preventDefault();
  next.focus({ preventScroll: true });
  next.scrollIntoView({ block: "nearest" });
  if (event.key === "Enter") next.click();
}
