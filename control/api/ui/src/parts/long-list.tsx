// Rows of one height that scroll with the window. Of a long list only those near the screen exist.
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { commonShift } from "../model/lists";

/** Up to here all rows exist, so that the browser's own search finds them. */
const COMPLETE_MAX = 400;
/** The rows beyond the screen wait until the first ones are painted and typing has paused. */
const COMPLETE_DELAY_MS = 250;
const MARGIN_ROWS = 12;
const ROW_HEIGHT_MIN = 44;

interface LongListProps<T> {
  rows: T[];
  /** Changes when the reader asks for other rows; any other change must not move what they read. */
  selection: string;
  cells: (row: T) => ComponentChildren;
}

function measure(list: HTMLElement | null) {
  const rowHeight = list?.firstElementChild?.getBoundingClientRect().height || ROW_HEIGHT_MIN;
  return {
    rowHeight,
    first: Math.floor(-(list?.getBoundingClientRect().top ?? 0) / rowHeight),
    count: Math.ceil(innerHeight / rowHeight),
  };
}

function useIsSettled(selection: string): boolean {
  const [settled, setSettled] = useState<string>();
  useEffect(() => {
    const timer = setTimeout(() => setSettled(selection), COMPLETE_DELAY_MS);
    return () => clearTimeout(timer);
  }, [selection]);
  return settled === selection;
}

function useScrolling(onMove: () => void): void {
  useLayoutEffect(() => {
    const listening = new AbortController();
    for (const type of ["scroll", "resize", "focusin"])
      addEventListener(type, onMove, { signal: listening.signal });
    return () => listening.abort();
  }, []);
}

export function LongList<T extends { key: string }>({ rows, selection, cells }: LongListProps<T>) {
  const list = useRef<HTMLDivElement>(null);
  const drawn = useRef({ rows, selection, isComplete: false });
  const [, redraw] = useState({});
  useScrolling(() => drawn.current.isComplete || redraw({}));

  const isComplete = useIsSettled(selection) && rows.length <= COMPLETE_MAX;
  const { first, count, rowHeight } = measure(list.current);
  const isNewData = drawn.current.rows !== rows && drawn.current.selection === selection;
  const shift = isNewData && first >= 0 ? commonShift(drawn.current.rows, rows, first, count) : 0;
  const scrollTarget = shift && scrollY + shift * rowHeight;
  const focused = list.current?.querySelector<HTMLElement>(":focus");
  const focusedKey = focused?.closest<HTMLElement>("[role=row]")?.dataset.key;
  const focusedPlace = focused ? rows.findIndex((row) => row.key === focusedKey) : -1;

  useLayoutEffect(() => {
    drawn.current = { rows, selection, isComplete };
    if (shift !== 0) scrollTo(0, scrollTarget);
    // An element loses the focus when it is moved in the document.
    if (focused !== document.activeElement) focused?.focus({ preventScroll: true });
  });

  const top = Math.min(first + shift, rows.length - count);
  const isNear = (place: number) => place >= top - MARGIN_ROWS && place < top + count + MARGIN_ROWS;
  const elements: ComponentChildren[] = [];
  rows.forEach((row, place) => {
    if (!isComplete && !isNear(place) && Math.abs(place - focusedPlace) > 1) return;
    elements.push(
      <div
        key={row.key}
        data-key={row.key}
        role="row"
        aria-rowindex={place + 2}
        style={{ "--place": place }}
      >
        {cells(row)}
      </div>,
    );
  });
  return (
    <div ref={list} class="long-list" role="rowgroup" style={{ "--rows": rows.length }}>
      {elements}
    </div>
  );
}
