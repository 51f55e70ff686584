import { figure } from "../model/format";
import { Empty } from "./layout";

interface SearchProps {
  label: string;
  query: string;
  found: number;
  onChange: (query: string) => void;
}

export const Search = ({ label, query, found, onChange }: SearchProps) => (
  <div class="search">
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      aria-keyshortcuts="/"
      autocapitalize="off"
      spellcheck={false}
      value={query}
      onInput={(event) => onChange(event.currentTarget.value)}
    />
    <span role="status" class={query ? undefined : "unseen"}>
      {figure(found)} found
    </span>
    {!query && <kbd aria-hidden="true">/</kbd>}
  </div>
);

export const NoMatch = ({ query, onReset }: { query: string; onReset: () => void }) => (
  <Empty title={query ? `Nothing matches “${query}”` : "Nothing has this status"}>
    <button onClick={onReset}>Show all</button>
  </Empty>
);
