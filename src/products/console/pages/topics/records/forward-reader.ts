import type { KafkaHttp, KafkaRecord } from '#http/client/index.ts';
import { RecordBuffer } from './record-buffer.ts';
import { type RecordQuery, toApiFilter, toApiStart } from './record-query.ts';
import type { RecordSink, RecordSource } from './record-source.ts';
import { inSlices } from './time-slices.ts';

const pageRecords = 100;

/** Reads matching records in the order of the log, up to its current end. */
export class ForwardReader implements RecordSource {
  readonly #api: KafkaHttp;
  readonly #topic: string;
  readonly #query: RecordQuery;
  readonly #sink: RecordSink | undefined;
  readonly #buffer = new RecordBuffer();
  /** Where the next search continues. */
  #cursor: string | undefined;
  progress = { scanned: 0, total: 0 };

  constructor(api: KafkaHttp, topic: string, query: RecordQuery, sink?: RecordSink) {
    this.#api = api;
    this.#topic = topic;
    this.#query = query;
    this.#sink = sink;
  }

  get records(): readonly KafkaRecord[] {
    return this.#buffer.records;
  }

  get removed(): number {
    return this.#buffer.removed;
  }

  async readMore(signal: AbortSignal, onChange: () => void): Promise<boolean> {
    const start = this.#cursor === undefined ? toApiStart(this.#query) : { from: this.#cursor };
    // A sink gets all records in one request, which also ends on a topic that keeps growing.
    const page = this.#sink === undefined && { limit: pageRecords };
    const input = { topic: this.#topic, ...toApiFilter(this.#query), ...start, until: 'latest', ...page };
    const scannedBefore = this.progress.scanned;
    const options = {
      signal,
      onPosition: (cursor: string) => {
        this.#cursor = cursor;
      },
      onProgress: ({ scanned, total }: { scanned: number; total: number }) => {
        this.progress = { scanned: scannedBefore + scanned, total: scannedBefore + total };
        onChange();
      },
    };
    let count = 0;
    for await (const { cursor, ...record } of inSlices(this.#api.readRecords(input, options))) {
      signal.throwIfAborted();
      this.#cursor = cursor;
      if (this.#sink === undefined) this.#buffer.add(record);
      else await this.#sink(record);
      count++;
      onChange();
    }
    return !page || count < pageRecords;
  }
}
