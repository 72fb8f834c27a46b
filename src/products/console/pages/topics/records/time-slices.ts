import { useEffect, useMemo, useState } from 'preact/hooks';
import { TimeSlice } from '../../../pause.ts';

const updateIntervalMs = 100;
/** The browser's rendering time is multiplied by this factor to get the delay before the next update. */
const pausePerFrame = 5;

/** Yields the records unchanged, but regularly lets the browser handle user input. A fast stream would otherwise block the page. */
export async function* inSlices<T>(records: AsyncIterable<T>): AsyncGenerator<T, void, undefined> {
  const slice = new TimeSlice();
  for await (const record of records) {
    yield record;
    const pause = slice.pause();
    if (pause !== undefined) await pause;
  }
}

/**
 * Returns a function that renders the component again, at most every 100 ms. If rendering is slow, updates are less frequent, so that most
 * of the time remains for user input and for reading records.
 */
export function useUpdates(): () => void {
  const [, update] = useState(0);
  const updates = useMemo(() => new Updates(() => update((count) => count + 1)), []);
  useEffect(() => () => updates.cancel(), [updates]);
  return updates.request;
}

/** Throttles calls of an update function to one per 100 ms. The calls are less frequent if the browser renders the updates slowly. */
export class Updates {
  readonly #update: () => void;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isRequested = false;

  constructor(update: () => void) {
    this.#update = update;
  }

  readonly request = (): void => {
    this.#isRequested = true;
    this.#timer ??= setTimeout(this.#run, updateIntervalMs);
  };

  cancel(): void {
    clearTimeout(this.#timer);
  }

  readonly #run = (): void => {
    this.#isRequested = false;
    const start = performance.now();
    this.#update();
    requestAnimationFrame(() => {
      // This task runs after the browser has laid out and painted the change.
      this.#timer = setTimeout(() => {
        this.#timer = undefined;
        const frameMs = performance.now() - start;
        if (this.#isRequested) this.#timer = setTimeout(this.#run, Math.max(updateIntervalMs, frameMs * pausePerFrame));
      });
    });
  };
}
