// The key-value store: a folder on the left, a key or the folder's actions on the right.
import type { ComponentChildren } from "preact";
import * as keys from "../../api/keys";
import { shown, useLive, type Live } from "../../api/live";
import { plural } from "../../model/format";
import { search } from "../../model/lists";
import { fitsPath, type Route } from "../../model/routes";
import { folderOf, read } from "../../model/value";
import { usePortion } from "../../parts/disclosures";
import { Destroy, Field, Form, type Fields } from "../../parts/forms";
import { Icon } from "../../parts/icons";
import { Card, Empty, Heading, type Trail } from "../../parts/layout";
import { Loaded, MaybeHidden, Problem } from "../../parts/loaded";
import { NoMatch, Search } from "../../parts/search";
import { href, planNavigation, useParameter } from "../../state/router";
import { useHasDraft } from "./drafts";
import { Editor } from "./editor";

const isFolder = (key: string) => key.endsWith("/");
const baseName = (key: string) => key.slice(folderOf(key).length);
const linkTo = (key: string) => href(isFolder(key) ? "folder" : "key", key);

function trailTo(folder: string): Trail {
  if (folder === "") return [["Keys", href("folder")]];
  return [...trailTo(folderOf(folder)), [baseName(folder).slice(0, -1) || "/", linkTo(folder)]];
}

interface BrowserProps {
  folder: string;
  listing: Live<string[]>;
  open?: string;
  children: ComponentChildren;
}

function Browser({ folder, listing, open, children }: BrowserProps) {
  const [query, setQuery] = useParameter("filter");
  const keptQuery = query && `?filter=${encodeURIComponent(query)}`;
  const hasDraft = useHasDraft();
  const all = listing.reading?.value.filter((key) => key !== folder) ?? [];
  const found = search(all, query, (key) => key.slice(folder.length)).sort(
    (a, b) => Number(isFolder(b)) - Number(isFolder(a)),
  );
  const [portion, more] = usePortion(found);
  return (
    <div class={open === undefined ? "key-browser" : "key-browser editing"}>
      <nav class="section" aria-label="Folder">
        <Search label="Search here" query={query} found={found.length} onChange={setQuery} />
        <div class="key-list">
          {folder && (
            <a class="dim" href={href("folder", folderOf(folder))}>
              <Icon name="up" />
              <span>{baseName(folderOf(folder)) || "All keys"}</span>
            </a>
          )}
          {portion.map((key) => (
            <a
              key={key}
              data-row
              href={linkTo(key) + (isFolder(key) ? "" : keptQuery)}
              title={key}
              aria-current={key === open ? "page" : undefined}
            >
              <Icon name={isFolder(key) ? "folder" : "file"} />
              <span>{baseName(key)}</span>
              {hasDraft(key) && <em>unsaved</em>}
            </a>
          ))}
          {more}
        </div>
        {query && found.length === 0 && <NoMatch query={query} onReset={() => setQuery("")} />}
        {!listing.reading && <Problem error={listing.error} />}
        {open && (
          <a class="button" href={href("newKey", folder)}>
            New key
          </a>
        )}
      </nav>
      <div>{children}</div>
    </div>
  );
}

function KeyPage({ name }: { name: string }) {
  const folder = folderOf(name);
  const live = useLive(keys.entry(name));
  const listing = useLive(keys.folder(folder));
  return (
    <Loaded live={live} what="this key">
      {(entry) => (
        <>
          <Heading title={baseName(name)} trail={trailTo(folder)} />
          <Browser folder={folder} listing={listing} open={name}>
            <Editor name={name} entry={entry} />
          </Browser>
        </>
      )}
    </Loaded>
  );
}

function NewKeyPage({ folder }: { folder: string }) {
  async function create(field: Fields) {
    const key = folder + field("name");
    if (!fitsPath(field("name"))) throw new Error('No part of a name may be empty, "." or "..".');
    if (isFolder(key) && field("value")) throw new Error("A folder has no value.");
    const bytes = read({ notation: "text", text: field("value") }) ?? "";
    const open = planNavigation(linkTo(key));
    if (!(await shown(keys.save(key, bytes, null)))) throw new Error(`${key} exists already.`);
    open();
  }
  return (
    <>
      <Heading title="New key" trail={trailTo(folder)} />
      <Browser folder={folder} listing={useLive(keys.folder(folder))} open="">
        <Card title={folder ? `In ${folder}` : "At the top"}>
          <Form button="Create" onSubmit={create}>
            <Field
              label="Name"
              name="name"
              placeholder="A slash makes a folder: app/limit"
              required
            />
            <Field label="Value" name="value" rows={10} />
          </Form>
        </Card>
      </Browser>
    </>
  );
}

function contentsOf(names: string[]): string {
  const folders = names.filter(isFolder).length;
  const values = names.length - folders;
  return (
    [folders && plural(folders, "folder"), values && plural(values, "key")]
      .filter(Boolean)
      .join(" and ") || "No keys"
  );
}

function FolderPage({ folder }: { folder: string }) {
  const listing = useLive(keys.folder(folder));
  const inside = listing.reading?.value.filter((key) => key !== folder) ?? [];

  async function deleteAll() {
    const leave = planNavigation(href("folder", folderOf(folder)));
    await shown(keys.deleteFolder(folder));
    leave();
  }
  return (
    <Loaded live={listing} what="these keys">
      {(all) => (
        <>
          <Heading
            title={contentsOf(inside) + (folder && ` in ${baseName(folder)}`)}
            trail={folder ? trailTo(folderOf(folder)) : undefined}
          />
          <Browser folder={folder} listing={listing}>
            <Empty
              title={
                inside.length > 0
                  ? "Choose a key to read or change it"
                  : "Keys hold settings that services read and watch"
              }
            >
              <div class="actions">
                <a class="button primary" href={href("newKey", folder)}>
                  New key
                </a>
                {folder && all.length > 0 && (
                  <Destroy
                    label="Delete folder"
                    question={`Delete ${folder} with everything below it?`}
                    action={deleteAll}
                  />
                )}
              </div>
              {inside.length === 0 && <MaybeHidden />}
            </Empty>
          </Browser>
        </>
      )}
    </Loaded>
  );
}

export function Keys({ page, name }: Route) {
  if (page === "key") return <KeyPage name={name} />;
  return page === "newKey" ? <NewKeyPage folder={name} /> : <FolderPage folder={name} />;
}
