import { closeSync, createReadStream, openSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { crc32 } from 'node:zlib';

type Value = string | Buffer;

/** A batch that a producer sent. Its values are ids in {@link History.texts}, and its times are from `performance.now()`. */
export interface Send {
  /** The name of the producer. */
  readonly process: string;
  readonly partition: number;
  readonly values: readonly number[];
  /** True if the log must keep the order of this producer's sends, even of those that overlap in time. */
  readonly isOrdered: boolean;
  /** True if the producer retries without idempotence. The log may then have more copies of the values, at any later offset. */
  readonly mayBeDuplicated?: boolean;
  readonly invokedAt: number;
  /** Time of the acknowledgement, or Infinity. */
  acknowledgedAt: number;
  /** An `unknown` batch may be in the log, once and completely. A `rejected` or `rolled back` batch must not be in it. */
  outcome: 'unknown' | 'acknowledged' | 'rejected' | 'rolled back';
  /** The acknowledged offset of the first value, if the response had one. */
  offset?: number;
}

/** The facts about a batch that its producer knows before the request. */
type SendDetails = Pick<Send, 'process' | 'partition' | 'isOrdered' | 'mayBeDuplicated'> & { invokedAt?: number };

/** Completes a send. The send stays unknown without a call. */
export interface PendingSend {
  acknowledged(offset?: number): void;
  rejected(error: string): void;
  /** Only notes the error in the file. */
  unknown(error: string): void;
}

interface ReadDetails {
  /** The name of the reader. */
  readonly process: string;
  readonly partition: number;
  readonly requestedOffset: number;
  readonly broker?: number;
  readonly highWatermark?: number;
  /** True if the response was OFFSET_OUT_OF_RANGE, although the reader had all records below the requested offset. */
  readonly isOutOfRange?: boolean;
  /** True for a read_committed reader. Its offsets have gaps at transaction markers and aborted records. */
  readonly isReadCommitted?: boolean;
  /** The number of a final reading. The records replace the log of this reading from `requestedOffset` on. */
  readonly finalReading?: number;
}

export interface Read<Values = number> extends ReadDetails {
  readonly type: 'read';
  values: readonly Values[];
  /** Undefined if the offsets are consecutive from `requestedOffset`. */
  readonly offsets?: readonly number[];
}

/** A consumer, an SSE stream or a browser. It must receive all records of the final reading, in order. */
export interface StreamReader {
  /** The offset after the last received record, by partition. */
  readonly positions: readonly number[];
  receive(partition: number, offset: number, value: Value): void;
}

/** Consecutive records that a share group has acquired. `last` is inclusive. */
export interface ShareRange {
  readonly group: string;
  readonly partition: number;
  readonly first: number;
  readonly last: number;
}

/** `sent`: no response yet, so the records may be completed. `not sent` takes that back. `completed`: accepted or rejected for good. */
type AcknowledgeOutcome = 'sent' | 'not sent' | 'completed';

export interface RollBack {
  readonly type: 'roll back';
  readonly failedAt: number;
  readonly maxLossMs: number;
  /** The send time of the newest restored record. The restore point is later. */
  readonly restoredAfter: number;
  /** The end offsets of the restored logs. */
  readonly ends: readonly number[];
  /** The acknowledged sends that the restore has lost. */
  readonly lost: readonly Send[];
}

/** Facts that the history keeps exactly as they were recorded. */
type PlainFact =
  | { type: 'end offset'; process: string; partition: number; offset: number }
  | { type: 'reader'; process: string; mayRepeatUncommitted: boolean }
  | { type: 'commit'; group: string; partition: number; offset: number }
  | { type: 'stored offsets'; group: string; offsets: readonly { partition: number; offset: number }[]; when: string }
  | ({ type: 'deliver'; deliveryCount?: number } & ShareRange)
  | ({ type: 'acknowledge'; outcome: AcknowledgeOutcome } & ShareRange)
  | { type: 'drained'; group: string; ends: readonly number[]; deliveryCountLimit?: number }
  | { type: 'fault'; what: string };

/** A line of the file, without its time `at`. Sends are numbered from 0. */
type Fact =
  | PlainFact
  | Read<string>
  | ({ type: 'send'; send: number; values: readonly string[] } & SendDetails)
  | { type: 'outcome'; send: number; outcome: Send['outcome']; offset?: number; error?: string }
  | { type: 'roll back'; failedAt: number; maxLossMs: number };

/** The facts that clients have recorded about one topic. Each sent value must be unique. Only the checkers judge the facts. */
export class History {
  readonly sends: Send[] = [];
  readonly reads: Read[] = [];
  /** All facts except sends, in the order in which clients have recorded them. */
  readonly events: (Read | RollBack | (PlainFact & { at: number }))[] = [];
  /** The value ids of each final reading, by partition and offset. */
  readonly finalLogs = new Map<number, number[][]>();
  /** The offset after the highest acknowledged or read record, by partition. */
  readonly seenEnds: number[] = [];
  /** The abbreviated values by id. Ids save memory, because long runs read millions of records. */
  readonly texts: string[] = [];
  readonly ids = new Map<string, number>();
  #file: number | undefined;

  /** @param path a file that also gets each fact, as a line of JSON, for {@link loadHistory} */
  constructor(path?: string) {
    if (path !== undefined) this.#file = openSync(path, 'w');
  }

  /** Records a batch before its request is sent. @param batch.invokedAt a time before the request, if the request was sent earlier */
  send(batch: SendDetails & { values: readonly Value[] }): PendingSend {
    const send = this.sends.length;
    this.record({ type: 'send', send, ...batch, values: batch.values.map(abbreviate) });
    return {
      acknowledged: (offset) => this.record({ type: 'outcome', send, outcome: 'acknowledged', offset }),
      rejected: (error) => this.record({ type: 'outcome', send, outcome: 'rejected', error }),
      unknown: (error) => this.record({ type: 'outcome', send, outcome: 'unknown', error }),
    };
  }

  /** Records the response to a fetch. */
  read(details: ReadDetails, records: readonly { readonly offset: number | bigint; readonly value: Value | null }[]): void {
    const offsets = records.map(({ offset }) => Number(offset));
    const isConsecutive = offsets.every((offset, index) => offset === details.requestedOffset + index);
    const values = records.map(({ value }) => abbreviate(value ?? ''));
    this.record({ type: 'read', ...details, values, offsets: isConsecutive ? undefined : offsets });
  }

  /** Records a ListOffsets response. */
  endOffset(process: string, partition: number, offset: number): void {
    this.record({ type: 'end offset', process, partition, offset });
  }

  /** Declares a reader that starts at offset 0 of all partitions. @param process the group id, if the reader commits offsets */
  reader(process: string, options: { mayRepeatUncommitted: boolean }): StreamReader {
    this.record({ type: 'reader', process, ...options });
    const positions: number[] = [];
    const receive = (partition: number, offset: number, value: Value) => {
      positions[partition] = offset + 1;
      this.read({ process, partition, requestedOffset: offset }, [{ offset, value }]);
    };
    return { positions, receive };
  }

  /** Records an acknowledged offset commit. */
  commit(group: string, partition: number, offset: number): void {
    this.record({ type: 'commit', group, partition, offset });
  }

  /** Records an OffsetFetch response. Its request must be later than all recorded commits of the group. */
  storedOffsets(group: string, stored: readonly { partition: number; offset: bigint }[], when: string): void {
    const offsets = stored.map(({ partition, offset }) => ({ partition, offset: Number(offset) }));
    this.record({ type: 'stored offsets', group, offsets, when });
  }

  /** @param deliveryCount omit it if brokers fail, because a new leader may then repeat earlier counts */
  deliver(range: ShareRange, deliveryCount?: number): void {
    this.record({ ...range, type: 'deliver', deliveryCount });
  }

  acknowledge(range: ShareRange, outcome: AcknowledgeOutcome): void {
    this.record({ ...range, type: 'acknowledge', outcome });
  }

  /** Declares that a share group must be done with all records below `ends`. A record at the limit needs no acknowledgement. */
  expectDrained(group: string, ends: readonly number[], deliveryCountLimit?: number): void {
    this.record({ type: 'drained', group, ends: [...ends], deliveryCountLimit });
  }

  /** Declares that final reading 1 shows a restored cluster. The restore may lose the last `maxLossMs` before the failure. */
  rollBack(restore: { failedAt: number; maxLossMs: number }): RollBack {
    this.record({ type: 'roll back', ...restore });
    return this.events.at(-1) as RollBack;
  }

  /** Notes a fault for people who read the file. */
  fault(what: string): void {
    this.record({ type: 'fault', what });
  }

  /** Counts the sent values with an outcome. @param prefix start of the producer names */
  count(outcome: Send['outcome'], prefix = ''): number {
    return this.sends.reduce(
      (sum, send) => (send.outcome === outcome && send.process.startsWith(prefix) ? sum + send.values.length : sum),
      0,
    );
  }

  /** Counts the read values, including repeated ones. */
  countRead(process?: string): number {
    return this.reads.reduce((sum, read) => (read.process === (process ?? read.process) ? sum + read.values.length : sum), 0);
  }

  /** The log lengths of final reading 1, by partition. */
  get finalEnds(): number[] {
    return Array.from(this.finalLogs.get(1) ?? [], (log) => log?.length ?? 0);
  }

  /** Returns an independent copy without a file. */
  copy(): History {
    return Object.assign(new History(), structuredClone({ ...this }));
  }

  /** Closes the file. Later facts stay only in memory. */
  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
  }

  /** Adds a fact. Clients use the other methods. */
  record(fact: Fact, at = performance.now()): void {
    if (this.#file !== undefined) writeFileSync(this.#file, `${JSON.stringify({ at, ...fact })}\n`);
    if (fact.type === 'send') {
      const { process, partition, isOrdered, mayBeDuplicated, invokedAt = at } = fact;
      const values = this.#idsOf(fact.values);
      const acknowledgedAt = Number.POSITIVE_INFINITY;
      this.sends.push({ process, partition, values, isOrdered, mayBeDuplicated, invokedAt, acknowledgedAt, outcome: 'unknown' });
    } else if (fact.type === 'outcome') {
      const send = Object.assign(this.sends[fact.send]!, { outcome: fact.outcome, offset: fact.offset });
      if (fact.outcome === 'acknowledged') send.acknowledgedAt = at;
      if (fact.offset !== undefined) this.#raiseEnd(send.partition, fact.offset + send.values.length);
    } else if (fact.type === 'read') this.#addRead({ ...fact, values: this.#idsOf(fact.values) });
    else if (fact.type === 'roll back') this.#rollBack(fact.failedAt, fact.maxLossMs);
    else this.events.push({ ...fact, at });
  }

  #addRead(read: Read): void {
    const { partition, values, finalReading } = read;
    this.reads.push(read);
    this.events.push(read);
    if (values.length > 0) this.#raiseEnd(partition, offsetOf(read, values.length - 1) + 1);
    if (finalReading === undefined) return;
    const logs = this.finalLogs.get(finalReading) ?? [];
    this.finalLogs.set(finalReading, logs);
    const log = (logs[partition] ??= []);
    log.length = read.requestedOffset;
    for (const [index, value] of values.entries()) log[offsetOf(read, index)] = value;
  }

  /** Forgets the tail that the restored logs lack, because new records will reuse its offsets. */
  #rollBack(failedAt: number, maxLossMs: number): void {
    const [ends, restored] = [this.finalEnds, new Set(this.finalLogs.get(1)?.flat())];
    const lost: Send[] = [];
    let restoredAfter = 0;
    for (const send of this.sends) {
      if (send.values.some((value) => restored.has(value))) restoredAfter = Math.max(restoredAfter, send.invokedAt);
      else if (send.outcome !== 'rejected') {
        if (send.outcome === 'acknowledged') lost.push(send);
        send.outcome = 'rolled back';
      }
    }
    for (const read of this.reads) read.values = read.values.filter((_, index) => offsetOf(read, index) < (ends[read.partition] ?? 0));
    this.seenEnds.splice(0, this.seenEnds.length, ...ends);
    this.events.push({ type: 'roll back', failedAt, maxLossMs, restoredAfter, ends, lost });
  }

  #raiseEnd(partition: number, end: number): void {
    this.seenEnds[partition] = Math.max(this.seenEnds[partition] ?? 0, end);
  }

  #idsOf(texts: readonly string[]): number[] {
    return texts.map((text) => {
      let id = this.ids.get(text);
      if (id === undefined) this.ids.set(text, (id = this.texts.push(text) - 1));
      return id;
    });
  }
}

export function offsetOf(read: Read, index: number): number {
  return read.offsets?.[index] ?? read.requestedOffset + index;
}

const maxNameBytes = 40;

/** Shortens a large value to `name#checksum`. The name is `producer/partition/number/`, or else the first 40 bytes. */
function abbreviate(value: Value): string {
  const bytes = typeof value === 'string' ? Buffer.from(value) : value;
  const start = bytes.toString('latin1', 0, maxNameBytes);
  return bytes.length <= maxNameBytes ? start : `${/^(?:[^/]*\/){3}/.exec(start)?.[0] ?? start}#${crc32(bytes).toString(16)}`;
}

/** Replays the file of a history. */
export async function loadHistory(path: string): Promise<History> {
  const history = new History();
  for await (const line of createInterface({ input: createReadStream(path) })) {
    const { at, ...fact } = JSON.parse(line) as Fact & { at: number };
    history.record(fact, at);
  }
  return history;
}
