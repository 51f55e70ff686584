// The line below the editor.
import { useMemo, useRef } from "preact/hooks";
import { otherDatacenter } from "../../api/client";
import type { Entry } from "../../api/keys";
import { shellWord, size } from "../../model/format";
import { fitsPath } from "../../model/routes";
import {
  asHex,
  fromArray,
  jsonError,
  looksLikeJson,
  toArray,
  write,
  type Bytes,
  type Written,
} from "../../model/value";
import { Copy } from "../../parts/copy";
import { useAction } from "../../parts/forms";
import { Problem } from "../../parts/loaded";
import { href } from "../../state/router";

/** A text area with more than this makes the tab hang. */
const FILE_BYTES_MAX = 2 ** 21;

interface FactsProps {
  name: string;
  written: Written;
  bytes?: Bytes;
  entry: Entry | null;
}

export function ValueFacts({ name, written, bytes, entry }: FactsProps) {
  const isJson = written.notation !== "hex" && looksLikeJson(name, written.text);
  const complaint = isJson && jsonError(written.text);
  return (
    <div class="links dim">
      {isJson &&
        (complaint ? (
          <span class="tinted warning">Not valid JSON: {complaint}</span>
        ) : (
          <span>Valid JSON</span>
        ))}
      {written.notation === "hex" && <span>Hexadecimal</span>}
      {bytes === undefined ? (
        <span class="tinted critical">Each byte needs two hexadecimal digits</span>
      ) : (
        <span>{size(bytes.length)}</span>
      )}
      <span>
        {entry ? `Version ${entry.version}` : "This key does not exist; saving creates it"}
      </span>
      {entry && entry.flags !== "0" && <span>Flags {entry.flags}</span>}
      {entry?.session && <a href={href("sessions", entry.session)}>Locked by a session</a>}
    </div>
  );
}

function download(name: string, bytes: Bytes): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([toArray(bytes)], { type: "application/octet-stream" }));
  link.download = name.slice(name.lastIndexOf("/") + 1);
  link.click();
  URL.revokeObjectURL(link.href);
}

function getCommand(name: string): string {
  const datacenter = otherDatacenter();
  return [
    "lictor kv get",
    datacenter && `-datacenter ${shellWord(datacenter)}`,
    name.startsWith("-") && "--",
    shellWord(name),
  ]
    .filter(Boolean)
    .join(" ");
}

interface ToolsProps {
  name: string;
  written: Written;
  bytes: Bytes;
  onChange: (written: Written) => void;
}

export function ValueTools({ name, written, bytes, onChange }: ToolsProps) {
  const picker = useRef<HTMLInputElement>(null);
  const { run, error } = useAction();
  const isHex = written.notation === "hex";
  const canSwitch = useMemo(() => !isHex || write(bytes).notation !== "hex", [isHex, bytes]);

  async function load(input: HTMLInputElement) {
    const file = input.files?.[0];
    input.value = "";
    if (!file) return;
    if (file.size > FILE_BYTES_MAX)
      throw new Error(`The editor takes up to ${size(FILE_BYTES_MAX)}.`);
    onChange(write(fromArray(new Uint8Array(await file.arrayBuffer()))));
  }
  return (
    <div class="links">
      {canSwitch && (
        <button class="link" onClick={() => onChange(isHex ? write(bytes) : asHex(bytes))}>
          {isHex ? "As text" : "As hex"}
        </button>
      )}
      <button class="link" onClick={() => picker.current?.click()}>
        Load file
      </button>
      <input
        ref={picker}
        type="file"
        hidden
        onChange={(event) => run(() => load(event.currentTarget))}
      />
      <button class="link" onClick={() => download(name, bytes)}>
        Download
      </button>
      {fitsPath(name) && <Copy label="Copy command" text={getCommand(name)} />}
      <Problem error={error} />
    </div>
  );
}
