import type { ReadRecord } from '#embed';
import { listFirst } from '#text';

const maxListed = 3;
const maxLength = 100;

/** The parts of a record's key and value, by their position. The parts are the fields of JSON, or the words of other text. */
type Fields = Map<string, string>;

/** The guarantees that a correct service gives for output records with the same key. */
export interface KeyRules {
  /**
   * Whether each record replaces the previous record with the same key. Intermediate updates may then be missing: Kafka Streams, for
   * example, omits them depending on when it commits.
   */
  readonly isTable: boolean;
  /**
   * The keys whose input records have a defined order, or 'all'. For other keys the order is undefined, because Kafka keeps no order across
   * partitions.
   */
  readonly ordered: ReadonlySet<string | null> | 'all';
}

/**
 * The expected output of one topic, from runs without faults. Comparing two runs shows which fields may vary, such as times and random ids.
 */
export class ExpectedOutput {
  readonly #topic: string;
  readonly #records: readonly ReadRecord[];
  readonly #rules: KeyRules;
  readonly #varying = new Set<string>();

  constructor(topic: string, records: readonly ReadRecord[], rules: KeyRules) {
    this.#topic = topic;
    this.#rules = rules;
    this.#records = this.#resultsIn(records);
  }

  get count(): number {
    return this.#records.length;
  }

  /**
   * The paths of the fields that comparisons ignore, such as `value.id`. In plain text, a field is a word, and words are numbered from 0.
   */
  get varying(): string[] {
    return [...this.#varying];
  }

  isAsLongAs(records: readonly ReadRecord[]): boolean {
    return this.#resultsIn(records).length >= this.count;
  }

  /**
   * Learns which fields to ignore. Compares each record of a second run with the most similar expected record. Later comparisons ignore
   * every field that differs here.
   */
  learnFrom(records: readonly ReadRecord[]): void {
    const expected = this.#records.map(fieldsOf);
    for (const fields of this.#resultsIn(records).map(fieldsOf)) {
      const differences = expected.map((other) =>
        [...new Set([...fields.keys(), ...other.keys()])].filter((at) => fields.get(at) !== other.get(at)),
      );
      for (const place of differences.sort((a, b) => a.length - b.length)[0] ?? []) this.#varying.add(place);
    }
  }

  isCompleteIn(records: readonly ReadRecord[]): boolean {
    return this.#subtract(this.#records, this.#resultsIn(records)).length === 0;
  }

  /** Compares written records with the expected output. @returns one line for each difference */
  compare(written: readonly ReadRecord[]): string[] {
    const records = this.#resultsIn(written);
    const describe = (problem: string, some: readonly ReadRecord[]) =>
      some.length === 0 ? [] : `${this.#topic} ${problem}: ${listFirst(some.map(formatRecord), maxListed)}`;
    const lines = [
      describe('lacks', this.#subtract(this.#records, records)),
      describe('also has', this.#subtract(records, this.#records)),
    ].flat();
    if (lines.length > 0) return lines;
    const orderOf = (all: readonly ReadRecord[], key: string) =>
      all
        .filter((record) => record.key === key)
        .map((record) => this.#textOf(record))
        .join();
    const hasStableKeys = ![...this.#varying].some((place) => place.startsWith('key'));
    const { ordered } = this.#rules;
    const isOrdered = (key: string) => hasStableKeys && (ordered === 'all' || ordered.has(key));
    const moved = records.find(({ key }) => key !== null && isOrdered(key) && orderOf(records, key) !== orderOf(this.#records, key));
    return [
      describe(
        'has another order',
        records.filter(({ key }) => key === moved?.key),
      ),
    ].flat();
  }

  #resultsIn(records: readonly ReadRecord[]): readonly ReadRecord[] {
    if (!this.#rules.isTable) return records;
    const latest = new Map(records.map((record) => [record.keyBytes?.toString('hex') ?? record, record]));
    return [...latest.values()].filter(({ value }) => value !== null);
  }

  #subtract(records: readonly ReadRecord[], others: readonly ReadRecord[]): ReadRecord[] {
    const remaining = Map.groupBy(others, (record) => this.#textOf(record));
    return records.filter((record) => remaining.get(this.#textOf(record))?.pop() === undefined);
  }

  #textOf(record: ReadRecord): string {
    return JSON.stringify([...fieldsOf(record)].filter(([place]) => !this.#varying.has(place)).sort());
  }
}

function fieldsOf(record: ReadRecord): Fields {
  const fields: Fields = new Map();
  const add = (place: string, value: unknown): void => {
    if (typeof value === 'object' && value !== null) for (const [name, inner] of Object.entries(value)) add(`${place}.${name}`, inner);
    else fields.set(place, JSON.stringify(value));
  };
  for (const [part, text, bytes] of [
    ['key', record.key, record.keyBytes],
    ['value', record.value, record.valueBytes],
  ] as const) {
    // Compare binary data as one hex string. It has no words, and decoding it as UTF-8 could turn different bytes into the same text.
    if (text === null || /[\0\uFFFD]/.test(text)) add(part, bytes?.toString('hex') ?? null);
    else add(part, parseStructure(text) ?? text.split(/[\s,;|=]+/));
  }
  return fields;
}

function parseStructure(text: string): object | undefined {
  try {
    return /^\s*[{[]/.test(text) ? JSON.parse(text) : undefined;
  } catch {
    return undefined;
  }
}

function formatRecord({ key, value }: ReadRecord): string {
  const text = JSON.stringify(key === null ? value : `${key}: ${value}`).replaceAll('\\"', '"');
  return text.length > maxLength ? `${text.slice(0, maxLength)}...` : text;
}
