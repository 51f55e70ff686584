// A key's bytes as text that a <textarea> gives back unchanged.

/** One character for each byte, as atob() returns them, so that values compare with ===. */
export type Bytes = string;

/** A <textarea> turns every CR LF into LF; "crlf" puts them back. */
export type Notation = "text" | "crlf" | "hex";

export interface Written {
  notation: Notation;
  text: string;
}

export const toArray = (bytes: Bytes) => Uint8Array.from(bytes, (byte) => byte.charCodeAt(0));

/** Each byte becomes a UTF-16 unit in native code: this runs over the whole value at every key. */
export const fromArray = (array: ArrayLike<number>): Bytes =>
  new TextDecoder("utf-16le").decode(new Uint16Array(array));

export function asHex(bytes: Bytes): Written {
  const pairs = Array.from(
    toArray(bytes),
    (byte, i) => (i % 16 ? " " : "\n") + byte.toString(16).padStart(2, "0"),
  );
  return { notation: "hex", text: pairs.join("").slice(1) };
}

/** As text where that loses nothing, otherwise in hexadecimal. */
export function write(bytes: Bytes): Written {
  if (/[\0-\x08\x0e-\x1f]|\r(?!\n)/.test(bytes)) return asHex(bytes);
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(toArray(bytes));
  const written: Written = {
    notation: text.includes("\r") ? "crlf" : "text",
    text: text.replaceAll("\r", ""),
  };
  return read(written) === bytes ? written : asHex(bytes);
}

/** Undefined for hexadecimal that is not pairs of digits. */
export function read({ notation, text }: Written): Bytes | undefined {
  if (notation !== "hex") {
    return fromArray(
      new TextEncoder().encode(notation === "crlf" ? text.replaceAll("\n", "\r\n") : text),
    );
  }
  const digits = text.replace(/\s/g, "");
  if (digits.length % 2 !== 0 || /[^\da-f]/i.test(digits)) return undefined;
  return fromArray((digits.match(/../g) ?? []).map((pair) => parseInt(pair, 16)));
}

/** "[section]" and "{{ template }}" are not meant as JSON. */
export const looksLikeJson = (key: string, text: string) =>
  text !== "" && (key.endsWith(".json") || /^\s*(\{(?!\{)|\[\s*[[\]{"\d-])/.test(text));

export function jsonError(text: string): string | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

export const folderOf = (key: string) => key.replace(/[^/]*\/?$/, "");
