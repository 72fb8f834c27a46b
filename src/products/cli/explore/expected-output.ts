import type { ReadRecord } from '#embed';
import { listFirst } from '#text';

const maxListed = 3;
const maxLength = 100;

/** The parts of a key and a value, keyed by position: the fields of JSON, or the words of other text. */
type Fields = Map<string, string>;

/** What a correct service promises about the records of one key. */
export interface KeyRules {
  /**
   * Whether each record replaces the previous record of its key. Kafka Streams, for example, omits updates depending on when it commits.
   */
  readonly isTable: boolean;
  /** The keys whose input is ordered, or 'all'. Kafka keeps no order across partitions. */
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

  /** The places of the ignored fields, such as `value.id`. Words count from 0. */
  get varying(): string[] {
    return [...this.#varying];
  }

  isAsLongAs(records: readonly ReadRecord[]): boolean {
    return this.#resultsIn(records).length >= this.count;
  }

  /** Learns which fields to ignore: those in which a record of a second run differs from the most similar expected record. */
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

  /** @returns one line for each way in which the records differ */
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
    // Binary data has no words, and UTF-8 would make different bytes equal.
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
