// Somebody else's change to a key that is being edited. It stands below the editor: above it, the
// text would jump while one types.
import { diff, merge } from "../../model/merge";
import { asHex, write, type Bytes } from "../../model/value";
import type { Draft } from "./drafts";

function Difference({ before, after }: { before: string; after: string }) {
  const lines = before === "" ? [] : before.split("\n");
  const marked = (sign: string, some: string[]) => some.map((line) => `${sign} ${line}`).join("\n");
  return (
    <pre tabIndex={0}>
      {diff(lines, after.split("\n")).map((hunk) => (
        <>
          <del>{marked("−", lines.slice(hunk.start, hunk.end))}</del>
          <ins>{marked("+", hunk.lines)}</ins>
        </>
      ))}
    </pre>
  );
}

interface ConflictProps {
  draft: Draft;
  /** Undefined when they deleted the key. */
  theirs: Bytes | undefined;
  onResolve: (draft?: Draft) => void;
}

export function Conflict({ draft, theirs, onResolve }: ConflictProps) {
  const notate = draft.notation === "hex" ? asHex : write;
  const [before, after] = [notate(draft.base ?? ""), notate(theirs ?? "")];
  const isDeleted = theirs === undefined;
  // Lines of hexadecimal are no units of the value, so a merge of them could corrupt it.
  const isText =
    draft.notation !== "hex" &&
    [before, after].every(({ notation }) => notation === draft.notation);
  const merged = isText && !isDeleted ? merge(before.text, draft.text, after.text) : undefined;

  function resolve(text?: string) {
    onResolve(text === undefined ? undefined : { ...draft, text, base: theirs });
    document.querySelector("textarea")?.focus();
  }
  return (
    <div class="notice conflict warning">
      <p role="alert">
        <strong>
          Someone {isDeleted ? "deleted" : "changed"} this key while you were editing.
        </strong>
        {isText && !isDeleted && merged === undefined && " You both changed the same lines."}
      </p>
      {!isDeleted && <Difference before={before.text} after={after.text} />}
      <div class="actions">
        {merged !== undefined && (
          <button class="primary" onClick={() => resolve(merged)}>
            Keep both changes
          </button>
        )}
        <button onClick={() => resolve()}>Take theirs</button>
        <button onClick={() => resolve(draft.text)}>Keep only mine</button>
      </div>
    </div>
  );
}
