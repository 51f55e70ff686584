// Keeps sources current while a component shows them and the tab is visible.
import { useLayoutEffect, useMemo } from "preact/hooks";
import { token } from "../state/session";
import { Store, useStore } from "../state/store";
import type { ApiError } from "./client";
import type { Reading, Source } from "./sources";

export interface Live<T> {
  /** The last good one: it stays while the agent is away. */
  reading?: Reading<T>;
  readAt?: number;
  error?: ApiError;
}

const RETRY_FIRST_MS = 1000;
const RETRY_MAX_MS = 4000;
const RECENT_MAX = 12;

const running = new Set<{ read(mustBeFresh?: boolean): Promise<void> }>();
/** What pages showed last, so that Back finds its list as it was left. */
let recent = new Map<string, Live<unknown>>();

class Follower<T> extends Store<Live<T>> {
  private controller?: AbortController;
  private timer = 0;
  private retryMs = RETRY_FIRST_MS;
  /** That of this token: a follower stops after the next token has begun. */
  private recent = recent;

  constructor(private source: Source<T>) {
    super((recent.get(source.key) as Live<T> | undefined) ?? {});
  }

  start(): () => void {
    running.add(this);
    void this.read();
    return () => this.stop();
  }

  async read(mustBeFresh = false): Promise<void> {
    this.cancel();
    if (document.hidden && this.value.reading && !mustBeFresh) return;
    const { signal } = (this.controller = new AbortController());
    const last = mustBeFresh || this.value.error ? undefined : this.value.reading;
    try {
      const reading = await this.source.read({ last, mustBeFresh, signal });
      if (signal.aborted) return;
      this.retryMs = RETRY_FIRST_MS;
      this.show({ reading, readAt: Date.now() }, reading.pauseMs);
    } catch (error) {
      if (!signal.aborted) this.fail(error as ApiError);
    }
  }

  private fail(error: ApiError): void {
    // What the token may no longer read does not stay on the screen.
    this.show(error.status === 403 ? { error } : { ...this.value, error }, this.retryMs);
    this.retryMs = Math.min(2 * this.retryMs, RETRY_MAX_MS);
  }

  private show(live: Live<T>, pauseMs: number): void {
    this.set(live);
    this.timer = window.setTimeout(() => this.read(), pauseMs);
  }

  private cancel(): void {
    clearTimeout(this.timer);
    this.controller?.abort();
  }

  private stop(): void {
    this.cancel();
    running.delete(this);
    this.recent.delete(this.source.key);
    if (this.value.reading) this.recent.set(this.source.key, this.value);
    for (const key of [...this.recent.keys()].slice(0, -RECENT_MAX)) this.recent.delete(key);
  }
}

token.subscribe(() => (recent = new Map()));
document.addEventListener("visibilitychange", () => running.forEach((follower) => follower.read()));

export function useLive<T>(source: Source<T>): Live<T> {
  const follower = useMemo(() => new Follower(source), [source.key]);
  useLayoutEffect(() => follower.start(), [follower]);
  return useStore(follower);
}

/** For what a page can do without. */
export const useValue = <T>(source: Source<T>) => useLive(source).reading?.value;

/** Resolves with a write's result once the page shows its effect. */
export async function shown<T>(write: Promise<T>): Promise<T> {
  const result = await write;
  recent.clear();
  await Promise.all([...running].map((follower) => follower.read(true)));
  return result;
}
