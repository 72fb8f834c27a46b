import { KafkaHttpError } from '#http/client/index.ts';
import { decodeUtf8, isInSeconds, toHex } from '#text';
import { api } from '../../../../api.ts';
import { toBase64 } from '../../../../decode/bytes.ts';
import { formatCountOf } from '../../../../format.ts';
import { type NewRecord, sizeOf } from './new-record.ts';
import { postRecords } from './post-records.ts';

/** Maximum size of a request. If a request has an Idempotency-Key, all its records for one partition must fit into one record batch. */
const maxRequestBytes = 512 * 1024;
const maxRequestRecords = 5_000;

interface Request {
  /** Makes it safe to repeat the request: records that were written the first time are not written again. */
  readonly idempotencyKey: string;
  readonly records: readonly NewRecord[];
}

/** Where the last record was written. */
export interface WrittenRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number | string;
}

interface SendOptions {
  readonly signal?: AbortSignal;
  /** Whether to write records that the topic's retention deletes at once. Default: true, as for any producer. */
  readonly allowExpired?: boolean;
  /** Changes each record just before it is sent, so that a retry can continue with other options. */
  adapt?(record: NewRecord): NewRecord;
}

/**
 * Writes records in order. After an error, call {@link run} again: it writes only the records that are still missing. Each request contains
 * at most a few thousand records, because a browser cannot read the response until it has sent the whole request.
 */
export class RecordWriter {
  readonly #records: AsyncIterator<NewRecord> | Iterator<NewRecord>;
  /** The first record of the next request. */
  #next: NewRecord | undefined;
  /** The request that is not written yet. It stays rejected after a read error, because a generator that has thrown looks finished. */
  #pending: Promise<Request> | undefined;
  written = 0;
  last: WrittenRecord | undefined;

  constructor(records: AsyncIterable<NewRecord> | Iterable<NewRecord>) {
    this.#records = Symbol.asyncIterator in records ? records[Symbol.asyncIterator]() : records[Symbol.iterator]();
  }

  /** @throws KafkaHttpError, or the error of fetch, for the first request that fails */
  async run({
    onProgress,
    adapt = (record) => record,
    ...options
  }: SendOptions & { onProgress?(written: number): void } = {}): Promise<void> {
    for (;;) {
      const request = await (this.#pending ??= this.#nextRequest());
      if (request.records.length === 0) return;
      await this.#send({ ...request, records: request.records.map(adapt) }, options);
      this.#pending = undefined;
      onProgress?.(this.written);
    }
  }

  async #nextRequest(): Promise<Request> {
    const records: NewRecord[] = [];
    let bytes = 0;
    for (;;) {
      this.#next ??= (await this.#records.next()).value as NewRecord | undefined;
      const next = this.#next;
      if (next === undefined) break;
      bytes += sizeOf(next);
      const isFull = bytes > maxRequestBytes || records.length === maxRequestRecords;
      if (records.length > 0 && (isFull || next.topic !== records[0]!.topic)) break;
      records.push(next);
      this.#next = undefined;
    }
    return { idempotencyKey: randomKey(), records };
  }

  async #send({ idempotencyKey, records }: Request, { signal, allowExpired = true }: SendOptions): Promise<void> {
    const { topic } = records[0]!;
    const body = records.map(({ key, value, headers, partition, timestamp }) => ({
      key,
      value,
      headers: headers.map(([name, content]): [string, Uint8Array | null] => [name, content]),
      ...(partition !== undefined && { partition }),
      ...(timestamp !== undefined && { timestamp: isInSeconds(timestamp) ? new Date(timestamp).toISOString() : timestamp }),
    }));
    try {
      const results = records.some(({ valueSchema }) => valueSchema !== undefined)
        ? await postRecords(topic, records.map(toJsonWithSchema), {
            query: { allowExpired: String(allowExpired) },
            headers: { 'idempotency-key': idempotencyKey },
          })
        : await api.writeRecords({ topic, idempotencyKey, allowExpired, records: body }, signal && { signal });
      this.written += records.length;
      this.last = { topic, ...results.at(-1)! };
    } catch (error) {
      throw error instanceof KafkaHttpError ? this.#addCount(error) : error;
    }
  }

  /** Adds the number of the failed record to an error, if earlier records were written. */
  #addCount(error: KafkaHttpError): KafkaHttpError {
    const results = (error.problem['results'] ?? []) as readonly { readonly error?: { readonly detail: string } }[];
    const failed = results.findIndex((result) => result.error !== undefined);
    const written = this.written + results.filter((result) => result.error === undefined).length;
    if (written === 0) return error;
    const { detail } = results[failed]?.error ?? error.problem;
    // The broker counts the records from the start of the request.
    const [, position = Math.max(failed, 0) + 1, reason] = /^(?:Record (\d+): )?(.*)/s.exec(String(detail))!;
    const number = this.written + Number(position);
    return new KafkaHttpError({
      ...error.problem,
      detail: `${formatCountOf(written, 'record')} written, but not record ${number}: ${reason}`,
    });
  }
}

function toJsonWithSchema({ topic: _, value, ...others }: NewRecord): string {
  const json = JSON.stringify(others, (_, each) => (each instanceof Uint8Array ? { base64: toBase64(each) } : each));
  return `{"value":${decodeUtf8(value!)},${json.slice(1)}`;
}

/** Creates an idempotency key. Avoids `crypto.randomUUID`, which is missing on pages loaded over plain HTTP from another machine. */
export function randomKey(): string {
  return toHex(crypto.getRandomValues(new Uint8Array(16)), '');
}
