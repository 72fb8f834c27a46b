import type { RefObject } from 'preact';
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';

/** Number of extra rows to render above and below the visible rows, so that slow scrolling shows no gaps. */
const margin = 10;

/** Number of rows that a new table renders per frame. Rendering all rows at once would block the page. */
const rowsPerFrame = 8;

interface View {
  /** Number of rows above the view. */
  readonly above: number;
  /** Number of rows that fit into the view. */
  readonly height: number;
  /** Width in pixels. */
  readonly width: number;
}

export interface RowsInView {
  /** The rows to render are those from `first` up to but excluding `last`. */
  readonly first: number;
  readonly last: number;
  /** Width of the view in pixels. */
  readonly width: number;
  /** Call this when the user scrolls. */
  update(): void;
}

/** Tracks which rows of a scrolling element are in view. */
export function useRowsInView(
  frame: RefObject<HTMLElement | null>,
  { total, rowHeight, isFollowing }: { total: number; rowHeight: number; isFollowing: boolean },
): RowsInView {
  const [{ above, height, width }, setView] = useState<View>({ above: 0, height: 20, width: window.innerWidth });
  const update = () => {
    // The observer may report once more after the element was removed.
    if (frame.current === null) return;
    const { scrollTop, clientHeight, clientWidth } = frame.current;
    const next: View = {
      above: Math.floor(scrollTop / rowHeight),
      height: Math.ceil(clientHeight / rowHeight),
      width: clientWidth,
    };
    setView((view) => {
      // Ignore the scroll position while the table auto-scrolls to new rows, because it then always shows the last rows.
      const isSame = (isFollowing || view.above === next.above) && view.height === next.height && view.width === next.width;
      return isSame ? view : next;
    });
  };
  useLayoutEffect(update, [isFollowing, rowHeight]);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(update);
    observer.observe(frame.current!);
    return () => observer.disconnect();
  }, [rowHeight]);
  const [limit, setLimit] = useState(rowsPerFrame);
  const lastStart = Math.max(0, total - height);
  const start = isFollowing ? lastStart : Math.min(above, lastStart);
  // Render no extra rows while the table auto-scrolls to new rows, because the user is not scrolling.
  const more = isFollowing ? 0 : margin;
  const first = Math.max(0, start - more);
  const last = Math.min(total, start + height + more);
  const isLimited = last - first > limit;
  useEffect(() => {
    if (isLimited) setLimit(limit + rowsPerFrame);
  }, [isLimited, limit]);
  if (!isLimited) return { first, last, width, update };
  return isFollowing ? { first: last - limit, last, width, update } : { first, last: first + limit, width, update };
}
