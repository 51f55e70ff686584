import { useState } from "preact/hooks";

const CONFIRMATION_MS = 1500;

// Over plain HTTP, browsers offer navigator.clipboard on loopback only.
function copyByEvent(text: string): boolean {
  const onCopy = (event: ClipboardEvent) => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", onCopy);
  const isCopied = document.execCommand("copy");
  document.removeEventListener("copy", onCopy);
  return isCopied;
}

export function Copy({ text, label = "Copy" }: { text: string; label?: string }) {
  const [outcome, setOutcome] = useState("");

  async function copy() {
    try {
      await navigator.clipboard.writeText(text);
      setOutcome("Copied");
    } catch {
      setOutcome(copyByEvent(text) ? "Copied" : "Not copied");
    }
    setTimeout(() => setOutcome(""), CONFIRMATION_MS);
  }
  return (
    <button type="button" class="link" aria-live="polite" onClick={copy}>
      {outcome || label}
    </button>
  );
}

export const Command = ({ line }: { line: string }) => (
  <div class="command">
    <code>{line}</code>
    <Copy text={line} />
  </div>
);
