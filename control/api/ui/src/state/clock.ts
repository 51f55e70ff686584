// The servers' time. Ages go by it, because a browser's clock may be hours off.
import { Store, useStore } from "./store";

const ticks = new Store(0);
let offsetMs = 0;

setInterval(() => document.hidden || ticks.set(ticks.value + 1), 1000);

export function setClock(now: number): void {
  offsetMs = now - Date.now();
}

export function useNow(): number {
  useStore(ticks);
  return Date.now() + offsetMs;
}
