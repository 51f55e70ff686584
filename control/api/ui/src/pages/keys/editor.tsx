import { useLayoutEffect, useMemo } from "preact/hooks";
import * as keys from "../../api/keys";
import { shown } from "../../api/live";
import { folderOf, read, write, type Written } from "../../model/value";
import { Destroy, useAction } from "../../parts/forms";
import { Problem } from "../../parts/loaded";
import { href, planNavigation } from "../../state/router";
import { Conflict } from "./conflict";
import { isEdited, useDraft } from "./drafts";
import { ValueFacts, ValueTools } from "./value-tools";

interface EditorProps {
  name: string;
  entry: keys.Entry | null;
}

function useSaveShortcut(save: () => void): void {
  useLayoutEffect(() => {
    function onKey(event: KeyboardEvent) {
      if (event.key !== "s" || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      save();
    }
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  });
}

function DeleteKey({ name, version }: { name: string; version: number }) {
  const { setDraft } = useDraft(name);

  async function action() {
    const leave = planNavigation(href("folder", folderOf(name)));
    if (!(await shown(keys.deleteKey(name, version))))
      throw new Error("Someone changed this key meanwhile, so it was not deleted.");
    setDraft();
    leave();
  }
  return <Destroy question="Delete this key?" action={action} />;
}

export function Editor({ name, entry }: EditorProps) {
  const { draft: kept, setDraft, markSaved } = useDraft(name);
  const { run, isBusy, result: wasSaved, error } = useAction<boolean>();
  const stored = useMemo(
    () => ({ ...write(entry?.bytes ?? ""), base: entry?.bytes }),
    [entry?.bytes],
  );
  // A value without edits follows the key.
  const draft = kept && (kept.base === stored.base || isEdited(kept)) ? kept : stored;
  const bytes = useMemo(() => read(draft), [draft]);
  const differs = !entry || bytes !== entry.bytes;
  const hasConflict = differs && draft.base !== stored.base && !isBusy;
  const canSave = differs && bytes !== undefined && !hasConflict && !isBusy;
  const edit = (written: Written) =>
    setDraft({ ...written, base: differs ? draft.base : stored.base });

  function save() {
    if (!canSave) return;
    void run(async () => {
      const isSaved = await shown(keys.save(name, bytes, entry));
      if (isSaved) markSaved(bytes);
      return isSaved;
    });
  }
  useSaveShortcut(save);
  // Somebody else may have stored just what the draft says.
  useLayoutEffect(() => {
    if (!differs && draft.base !== entry.bytes) markSaved(entry.bytes);
  });

  return (
    <div class="editor">
      <textarea
        aria-label={draft.notation === "hex" ? "Value in hexadecimal" : "Value"}
        rows={14}
        spellcheck={false}
        autocapitalize="off"
        value={draft.text}
        onInput={(event) => edit({ ...draft, text: event.currentTarget.value })}
      />
      <div class="toolbar">
        <ValueFacts name={name} written={draft} bytes={bytes} entry={entry} />
        {bytes !== undefined && (
          <ValueTools name={name} written={draft} bytes={bytes} onChange={edit} />
        )}
      </div>
      {hasConflict ? (
        <Conflict draft={draft} theirs={stored.base} onResolve={setDraft} />
      ) : (
        <div class="actions">
          <button
            class="primary"
            aria-disabled={!canSave}
            aria-keyshortcuts="Control+S"
            title="Ctrl S"
            onClick={save}
          >
            Save
          </button>
          {entry && <DeleteKey name={name} version={entry.version} />}
          {differs && draft === kept && <button onClick={() => setDraft()}>Discard changes</button>}
          <span class="dim" role="status">
            {differs
              ? wasSaved === false && "Not saved yet"
              : wasSaved && draft === kept && "Saved"}
          </span>
        </div>
      )}
      <Problem error={error} />
    </div>
  );
}
