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
  #controller = new AbortController();

  constructor(topic: string, query: RecordQuery, onChange: () => void) {
    this.source = createSource(api, topic, query);
    this.#onChange = onChange;
  }

  async continue(): Promise<void> {
    const controller = new AbortController();
    this.#controller = controller;
    this.status = 'searching';
    this.error = undefined;
    this.#onChange();
    try {
      this.status = (await this.source.readMore(controller.signal, this.#onChange)) ? 'complete' : 'hasMore';
    } catch (error) {
      this.status = 'stopped';
      if (!controller.signal.aborted) this.error = error as Error;
    }
    this.#onChange();
  }

  stop(): void {
    this.#controller.abort();
  }
}
