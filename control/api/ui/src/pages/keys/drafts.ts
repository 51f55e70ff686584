// Unsaved edits. They outlive a look at another page and a login, but not a logout.
import { read, type Bytes, type Written } from "../../model/value";
import { route } from "../../state/router";
import { token } from "../../state/session";
import { Store, useStore } from "../../state/store";

export interface Draft extends Written {
  /** The value that was edited; undefined when the key did not exist. */
  base: Bytes | undefined;
}

const drafts = new Store<Record<string, Draft | undefined>>({});

const idOf = (key: string) => `${route.value.datacenter}/${key}`;

export const isEdited = (draft?: Draft) =>
  !!draft && (draft.base === undefined || read(draft) !== draft.base);

token.subscribe((secret) => secret || drafts.set({}));
addEventListener("beforeunload", (event) => {
  if (Object.values(drafts.value).some(isEdited)) event.preventDefault();
});

export function useHasDraft(): (key: string) => boolean {
  const all = useStore(drafts);
  return (key) => isEdited(all[idOf(key)]);
}

export function useDraft(key: string) {
  const id = idOf(key);
  const setDraft = (draft?: Draft) => drafts.set({ ...drafts.value, [id]: draft });

  /** What was typed while the value was on its way stays a draft. */
  function markSaved(base: Bytes) {
    const latest = drafts.value[id];
    setDraft(latest && { ...latest, base });
  }
  return { draft: useStore(drafts)[id], setDraft, markSaved };
}
