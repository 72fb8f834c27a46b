import type { KafkaHttp, KafkaRecord } from '#http/client/index.ts';
import { maxShownBytes, sizeOf } from '../record-buffer.ts';
import { hasFilter, type RecordQuery, toApiFilter } from '../record-query.ts';
import type { RecordSink, RecordSource } from '../record-source.ts';
import { inSlices } from '../time-slices.ts';

const pageKeys = 100;
/** Target number of records in one window of offsets. The window grows or shrinks to reach this number. */
const windowRecords = 5_000;
/** Maximum number of offset windows that are read in one round. The keys of one round are added to the list together. */
const roundWindows = 16;

/** The offsets of a partition that were not read yet. */
interface UnreadRange {
  readonly partition: number;
  readonly start: bigint;
  end: bigint;
  windowSize: bigint;
}

/**
 * Finds the latest committed record of each key: the records that compaction would keep, and the tombstones. Reads each partition backwards
 * in windows of offsets, so the first record found for a key is its latest record. A filter applies only to the latest record of a key.
 */
export class LatestReader implements RecordSource {
  records: readonly KafkaRecord[] = [];
  readonly removed = 0;
  progress = { scanned: 0, total: 0 };
  isFull = false;
  readonly #api: KafkaHttp;
  readonly #topic: string;
  readonly #query: RecordQuery;
  readonly #sink: RecordSink | undefined;
  #ranges: UnreadRange[] | undefined;
  /** The keys that were found so far. Compaction works within a partition, so the same key in two partitions counts twice. */
  readonly #seen = new Set<string>();
  #freeBytes: number;

  constructor(api: KafkaHttp, topic: string, query: RecordQuery, sink?: RecordSink, maxBytes = maxShownBytes) {
    this.#api = api;
    this.#topic = topic;
    this.#query = query;
    this.#sink = sink;
    this.#freeBytes = maxBytes;
  }

  async readMore(signal: AbortSignal, onChange: () => void): Promise<boolean> {
    const ranges = (this.#ranges ??= await this.#findRanges(signal));
    const wanted = this.records.length + pageKeys;
    while (ranges.length > 0 && !this.isFull && this.records.length < wanted) {
      const found: KafkaRecord[][] = [];
      const freeBytes = this.#freeBytes;
      try {
        for (const range of ranges.slice(0, roundWindows)) {
          found.push(await this.#readWindow(range, signal));
          ranges.shift();
          if (range.end > range.start) ranges.push(range);
          if (this.isFull) break;
        }
      } finally {
        const records = found.flat().sort((a, b) => Number(b.timestamp) - Number(a.timestamp));
        if (this.#sink === undefined) this.records = this.records.concat(records);
        else {
          for (const record of records) await this.#sink(record);
          [this.#freeBytes, this.isFull] = [freeBytes, false];
        }
        onChange();
      }
    }
    return ranges.length === 0 || this.isFull;
  }

  async #findRanges(signal: AbortSignal): Promise<UnreadRange[]> {
    const { partitions } = await this.#api.listPartitions({ topic: this.#topic }, { signal });
    // Search all partitions for a key, because clients with different partitioners write it to different ones.
    const selected = this.#query.partition === '' ? undefined : this.#query.partition.split(',').map(Number);
    const ranges = partitions.flatMap(({ partition, earliestOffset, lastStableOffset }) => {
      if (selected?.includes(partition) === false) return [];
      if (earliestOffset === null || lastStableOffset === null)
        throw new Error(`Partition ${partition} has no leader. Retry later, or choose other partitions.`);
      const [start, end] = [BigInt(earliestOffset), BigInt(lastStableOffset)];
      return end > start ? [{ partition, start, end, windowSize: BigInt(pageKeys) }] : [];
    });
    this.progress = { scanned: 0, total: ranges.reduce((sum, { start, end }) => sum + Number(end - start), 0) };
    return ranges;
  }

  /**
   * Reads the last offsets of a range. If the read fails, the reader's state is unchanged. @returns the matching records of keys that were
   * not seen before, newest first
   */
  async #readWindow(range: UnreadRange, signal: AbortSignal): Promise<KafkaRecord[]> {
    const from = range.end - range.windowSize > range.start ? range.end - range.windowSize : range.start;
    const window = { topic: this.#topic, partition: range.partition, offset: String(from), until: String(range.end) };
    const read = (query: RecordQuery) => inSlices(this.#api.readRecords({ ...toApiFilter(query), ...window }, { signal }));
    const needsContent = hasFilter({ ...this.#query, key: '', keyBase64: '' });
    const latest = new Map<string, { record: KafkaRecord; isMatch: boolean }>();
    let freeBytes = this.#freeBytes;
    let isFull = false;
    const remove = (id: string) => {
      if (latest.has(id)) freeBytes += sizeOf(latest.get(id)!.record) + id.length;
      latest.delete(id);
    };
    const keep = (id: string, record: KafkaRecord, isMatch: boolean) => {
      remove(id);
      latest.set(id, { record, isMatch });
      for (freeBytes -= sizeOf(record) + id.length; freeBytes < 0; isFull = true) remove(latest.keys().next().value!);
    };
    let count = 0;
    for await (const { cursor: _, ...record } of read({ ...this.#query, text: '', where: [], header: '' })) {
      count++;
      if (record.key === null || this.#seen.has(idOf(record))) continue;
      keep(idOf(record), needsContent ? { ...record, value: null, headers: [] } : record, !needsContent);
    }
    if (needsContent && latest.size > 0)
      for await (const { cursor: _, ...record } of read(this.#query))
        if (latest.get(idOf(record))?.record.offset === record.offset) keep(idOf(record), record, true);
    signal.throwIfAborted();

    this.isFull = isFull;
    // A sink must get every key. It frees the memory after this round, and the window is read again in smaller parts.
    if (isFull && this.#sink !== undefined) {
      range.windowSize = (range.end - from + 1n) / 2n;
      return [];
    }
    for (const id of latest.keys()) this.#seen.add(id);
    this.#freeBytes = freeBytes;
    // When searching for a single key, stop reading this partition once the key is found.
    const end = latest.size > 0 && (this.#query.key !== '' || this.#query.keyBase64 !== '') ? range.start : from;
    this.progress = { ...this.progress, scanned: this.progress.scanned + Number(range.end - end) };
    range.end = end;
    range.windowSize = count < windowRecords ? range.windowSize * 4n : range.windowSize / 2n;
    return [...latest.values()].flatMap(({ record, isMatch }) => (isMatch ? [record] : [])).reverse();
  }
}

function idOf({ partition, key }: KafkaRecord): string {
  return `${partition} ${JSON.stringify(key)}`;
}
