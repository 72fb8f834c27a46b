import type { Clock, Scheduler } from '#platform';
import type { ValueFormat } from '#text';
import type { DecodedResults } from '../schemas/decoded-memory.ts';
import { CursorWriter } from './cursor.ts';
import type { RecordReader } from './record-reader.ts';
import type { SearchProgress } from './search-progress.ts';
import type { StreamFormat } from './stream-format.ts';
import type { StreamOutput } from './stream-output.ts';

/** Length of the text that is written at once. */
const chunkLength = 32 * 1024;
/**
 * Time after which a chunk is written even if it is not full. Records that fail to decode can take a long time, but add little text to the
 * chunk.
 */
const maxChunkMs = 4;
const keepAliveIntervalMs = 15_000;
/** Maximum duration of a stream. The client must then send a new request. */
const maxStreamMs = 60 * 60_000;

export interface StreamRequest {
  /** The stream ends after this number of records. */
  readonly limit: number;
  /** The stream ends after this time without records. */
  readonly waitMs: number;
  readonly values: ValueFormat;
  readonly progress: SearchProgress | undefined;
}

export interface StreamServices {
  readonly reader: RecordReader;
  readonly format: StreamFormat;
  readonly output: StreamOutput;
  readonly decoded: Pick<DecodedResults, 'length' | 'release'>;
  readonly clock: Clock;
  /** Counts sent bytes towards the client's quota. Returns a promise to wait for if the client is above its quota. */
  countBytes(bytes: number): Promise<void> | undefined;
  /**
   * Called every 15 s. Returns false if this broker may not know the latest records. The stream then ends, and the client continues with
   * another broker.
   */
  knowsLatestRecords(): boolean;
  /** Limits how many streams continue in one turn of the event loop. */
  readonly scheduler: Scheduler;
}

/** Why a stream has ended: the client has all requested records, or it should send another request. */
export type StreamEnd = 'complete' | 'interrupted';

/** Sends records as they are written, until the client disconnects, the server stops, or the client has all requested records. */
export class RecordStream {
  readonly #services: StreamServices;
  readonly #request: StreamRequest;
  readonly #cursors: CursorWriter;
  #count = 0;
  #lastRecordAt: number;

  constructor(services: StreamServices, request: StreamRequest) {
    this.#services = services;
    this.#request = request;
    this.#cursors = new CursorWriter(services.reader.topics);
    this.#lastRecordAt = services.clock.monotonic();
  }

  /** @throws HttpProblem, KafkaError */
  async run(): Promise<StreamEnd> {
    const { reader, format, output, clock, scheduler } = this.#services;
    const { limit, waitMs, progress } = this.#request;
    const endsAt = clock.monotonic() + maxStreamMs;
    let checkedAt = clock.monotonic();
    await this.#write(format.start(this.#cursors.current()));
    for (;;) {
      await scheduler.pause();
      // Do not keep records in local variables here. Otherwise, the reader could not free their memory while a slow client is not reading.
      await this.#writeRecords();
      const now = clock.monotonic();
      const isComplete = this.#count >= limit || reader.isFinished;
      if (progress?.isDue(now) || (progress && isComplete))
        await this.#write(format.progress(progress.report(now), this.#cursors.current()));
      if (isComplete) return 'complete';
      if (output.isClosed || reader.isInterrupted || now >= endsAt) return 'interrupted';
      if (now >= checkedAt + keepAliveIntervalMs) {
        if (!this.#services.knowsLatestRecords()) return 'interrupted';
        checkedAt = now;
        if (now >= this.#lastRecordAt + keepAliveIntervalMs) await this.#write(format.keepAlive(this.#cursors.current()));
      }
      const [idleUntil, checkAt] = [this.#lastRecordAt + waitMs, checkedAt + keepAliveIntervalMs];
      if (await reader.load(Math.min(idleUntil, checkAt), checkAt)) continue;
      if (clock.monotonic() < idleUntil || reader.failure !== undefined || reader.isInterrupted) continue;
      if (reader.isFinished || reader.isThrottled) continue;
      if (await reader.confirmEnd()) return this.#services.knowsLatestRecords() ? 'complete' : 'interrupted';
    }
  }

  async #writeRecords(): Promise<void> {
    const { decoded } = this.#services;
    const writing = this.#write(this.#formatRecords());
    // Remember how many records are decoded now, and release only their memory after the write. Another record may be decoded during the
    // write, and its memory must stay counted.
    const { length } = decoded;
    await writing;
    decoded.release(length);
  }

  async #write(text: string): Promise<void> {
    const { output, reader, countBytes } = this.#services;
    await output.write(text, () => reader.release());
    if (text !== '') await countBytes(text.length);
  }

  /** Formats the records that are in memory, up to the length of a chunk. */
  #formatRecords(): string {
    const { reader, format, clock } = this.#services;
    const { limit, values } = this.#request;
    let text = '';
    const pauseAt = clock.monotonic() + maxChunkMs;
    while (text.length < chunkLength && this.#count < limit) {
      const item = reader.take();
      if (item === undefined) break;
      const { position } = item;
      if ('gap' in item) text += format.gap(item.gap, this.#cursors.after(position));
      else {
        text += format.record(''.concat(...item.toJsonParts(values)), this.#cursors.after(position));
        this.#count++;
        if (clock.monotonic() >= pauseAt) break;
      }
    }
    if (text !== '') this.#lastRecordAt = clock.monotonic();
    return text;
  }
}
