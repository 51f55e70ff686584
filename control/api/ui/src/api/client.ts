// Requests to the agent that served the page.
import { route } from "../state/router";
import { LOCAL_DATACENTER, token } from "../state/session";

/** Longer than any blocking query of the page waits. */
const TIMEOUT_MS = 25_000;

export class ApiError extends Error {
  /** @param status 0 without an answer. */
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

export interface Options {
  method?: "PUT" | "POST" | "DELETE";
  /** `dc` is the route's unless it is given; undefined leaves a parameter out. */
  query?: Record<string, string | number | undefined>;
  body?: BodyInit;
  /** A status other than 200 that is an answer, too. */
  accept?: number;
  secret?: string;
  signal?: AbortSignal;
}

export const THIS_AGENT: Options = { query: { dc: undefined } };

export const otherDatacenter = () =>
  route.value.datacenter === LOCAL_DATACENTER ? undefined : route.value.datacenter;

export function apiUrl(path: string, query: Options["query"]): string {
  const url = new URL(`/v1/${path}`, location.origin);
  for (const [name, value] of Object.entries({ dc: otherDatacenter(), ...query })) {
    if (value !== undefined) url.searchParams.set(name, String(value));
  }
  return url.href;
}

async function exchange(url: string, { method, body, signal, secret = token.value }: Options) {
  const controller = new AbortController();
  const abort = () => controller.abort();
  const timer = setTimeout(abort, TIMEOUT_MS);
  signal?.addEventListener("abort", abort);
  try {
    const response = await fetch(url, {
      method,
      body,
      headers: { "Content-Type": "application/json", ...(secret && { "X-Consul-Token": secret }) },
      cache: "no-store",
      // The agent redirects "a//b" to "a/b", which is another key.
      redirect: "manual",
      signal: controller.signal,
    });
    return { status: response.status, headers: response.headers, text: await response.text() };
  } catch {
    throw new ApiError(0, "The agent does not answer");
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
  }
}

export async function request(path: string, options: Options = {}) {
  const answer = await exchange(apiUrl(path, options.query), options);
  if (answer.status === 200 || answer.status === options.accept) return answer;
  if (answer.status === 0) throw new ApiError(301, "The request was redirected to another address");
  throw new ApiError(
    answer.status,
    answer.text.trim() || `The agent answers with status ${answer.status}`,
  );
}

export const call = async <T>(path: string, options?: Options): Promise<T> =>
  JSON.parse((await request(path, options)).text || "null");

export const put = <T>(path: string, value: unknown, query?: Options["query"]) =>
  call<T>(path, { method: "PUT", body: JSON.stringify(value), query });

export const remove = (path: string, query?: Options["query"]) =>
  call<boolean>(path, { method: "DELETE", query });
