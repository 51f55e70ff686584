// Numbers and times as text. Nothing here uses Intl, whose first call costs a browser up to 90 ms.

const isDigit = (text: string, at: number) => text.charAt(at) >= "0" && text.charAt(at) <= "9";

/** Numbers within sort as numbers: "web-9" comes before "web-10". */
export function compareText(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  if (isDigit(a, at - 1) || (isDigit(a, at) && isDigit(b, at))) {
    let end = at;
    while (isDigit(a, end) && isDigit(b, end)) end++;
    if (isDigit(a, end) !== isDigit(b, end)) return isDigit(a, end) ? 1 : -1;
  }
  return a < b ? -1 : Number(a > b);
}

export const figure = (n: number) => String(Math.round(n)).replace(/\B(?=(\d{3})+$)/g, "\u202f");

export const plural = (n: number, one: string, many = `${one}s`) =>
  `${figure(n)} ${n === 1 ? one : many}`;

export const percent = (share: number) =>
  share > 0 && share < 0.01 ? "< 1 %" : `${Math.round(share * 100)} %`;

export function size(bytes: number): string {
  if (bytes < 10_240) return plural(bytes, "byte");
  return bytes < 2 ** 21 ? `${figure(bytes / 2 ** 10)} KiB` : `${figure(bytes / 2 ** 20)} MiB`;
}

export function duration(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 2 * 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 2 * 86400) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} d`;
}

export const timeOfDay = (ms: number) => new Date(ms).toTimeString().slice(0, 8);

export function hostPort(host: string, port: number): string {
  if (!port) return host;
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** One word of a shell's command line: whoever registers a name must not get to run it. */
export const shellWord = (text: string) =>
  /^\w[\w./:-]*$/.test(text) ? text : `'${text.replace(/['\\]/g, "'\\$&'")}'`;
