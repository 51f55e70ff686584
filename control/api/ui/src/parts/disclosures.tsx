// A list whose rows open in place. New data neither closes nor reorders them.
import type { ComponentChildren } from "preact";
import { useRef, useState } from "preact/hooks";
import { figure } from "../model/format";
import { keepOrder, search } from "../model/lists";
import { useParameter } from "../state/router";
import { Icon } from "./icons";
import { NoMatch, Search } from "./search";

export interface Item {
  key: string;
  mark?: ComponentChildren;
  title: string;
  notes: [string, string];
  end?: ComponentChildren;
  /** What a search looks through, beside the key, title and notes. */
  terms?: string;
  startsOpen?: boolean;
  body: () => ComponentChildren;
}

const PORTION = 200;
const SEARCH_FROM = 9;

/** The first portion of a long list, and a button for the next. */
export function usePortion<T>(items: T[]): [T[], ComponentChildren] {
  const [limit, setLimit] = useState(PORTION);
  const more = items.length > limit && (
    <button class="link show-more" onClick={() => setLimit(2 * limit)}>
      Show more ({figure(items.length - limit)} left)
    </button>
  );
  return [items.slice(0, limit), more];
}

export function Disclosure({ item, isLinked }: { item: Item; isLinked?: boolean }) {
  const [isOpen, setOpen] = useState(isLinked || item.startsOpen);
  return (
    <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary data-row>
        <span class="title">
          {item.mark}
          <span>{item.title}</span>
        </span>
        {item.notes.map((note, i) => (
          <span class={`note note-${i}`}>{note}</span>
        ))}
        <span class="end">{item.end}</span>
        <Icon name="chevron" />
      </summary>
      {isOpen && <div class={item.mark ? "body indented" : "body"}>{item.body()}</div>}
    </details>
  );
}

interface DisclosuresProps {
  items: Item[];
  /** The key of an item that the address names: it comes first and is open. */
  linked?: string;
  /** Without it the list has no search. */
  searchLabel?: string;
  /** The items come in an order that holds by itself. */
  isSorted?: boolean;
}

export function Disclosures({ items, linked = "", searchLabel, isSorted }: DisclosuresProps) {
  const [filter, setFilter] = useParameter("filter");
  const query = searchLabel ? filter : "";
  const order = useRef([linked]);
  const ordered = keepOrder(order.current, items, (item) => item.key);
  if (!isSorted) order.current = ordered.map((item) => item.key);
  const found = search(ordered, query, (item) =>
    [item.key, item.title, ...item.notes, item.terms].join(" "),
  );
  const [portion, more] = usePortion(found);
  return (
    <div class="section">
      {searchLabel && (query || items.length >= SEARCH_FROM) && (
        <Search label={searchLabel} query={query} found={found.length} onChange={setFilter} />
      )}
      {found.length === 0 ? (
        <NoMatch query={query} onReset={() => setFilter("")} />
      ) : (
        <div class="panel disclosures">
          {portion.map((item) => (
            <Disclosure key={item.key} item={item} isLinked={item.key === linked} />
          ))}
          {more}
        </div>
      )}
    </div>
  );
}
