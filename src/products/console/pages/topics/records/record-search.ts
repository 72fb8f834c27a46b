import { api } from '../../../api.ts';
import { createSource } from './create-source.ts';
import type { RecordQuery } from './record-query.ts';
import type { RecordSource } from './record-source.ts';

export type SearchStatus = 'searching' | 'stopped' | 'hasMore' | 'complete';

/** A search through the records of a topic, which the user can stop and continue. */
export class RecordSearch {
  readonly source: RecordSource;
  status: SearchStatus = 'searching';
  error: Error | undefined;
  readonly #onChange: () => void;
  /** Stops the running read. Undefined between reads. */
  #reading: AbortController | undefined;

  constructor(topic: string, query: RecordQuery, onChange: () => void) {
    this.source = createSource(api, topic, query);
    this.#onChange = onChange;
  }

  /** Reads the next page, unless a read is running. The view lags behind {@link status}, so a double click calls this twice. */
  async continue(): Promise<void> {
    if (this.#reading !== undefined) return;
    const controller = new AbortController();
    this.#reading = controller;
    this.status = 'searching';
    this.error = undefined;
    this.#onChange();
    try {
      this.status = (await this.source.readMore(controller.signal, this.#onChange)) ? 'complete' : 'hasMore';
    } catch (error) {
      this.status = 'stopped';
      if (!controller.signal.aborted) this.error = error as Error;
    }
    this.#reading = undefined;
    this.#onChange();
  }

  stop(): void {
    this.#reading?.abort();
  }
}
