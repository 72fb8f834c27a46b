import { listFirst } from '#text';
import { hasRecentTime } from '../patterns.ts';
import { fieldsOf, formatResult, isGeneratedId, isPosition, type Result } from './fields.ts';

const maxListed = 3;
/** Maximum number of differing fields for two records to count as versions of the same record. */
const maxChanged = 2;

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
 * The expected content of one topic or of the dump, from runs without faults. Comparing two runs shows which fields may vary, such as times
 * and random ids.
 */
export class ExpectedOutput {
  readonly #name: string;
  readonly #records: readonly Result[];
  readonly #rules: KeyRules;
  /** The paths of the fields that the user has chosen to ignore. */
  readonly #ignored: readonly string[];
  readonly #varying = new Set<string>();

  constructor(name: string, records: readonly Result[], rules: KeyRules, ignored: readonly string[] = []) {
    this.#name = name;
    this.#rules = rules;
    this.#ignored = ignored;
    this.#records = this.#resultsIn(records);
  }

  /** The paths of the fields that vary between runs, such as `value.id`. In plain text, a field is a word, and words are numbered from 0. */
  get varying(): string[] {
    return [...this.#varying];
  }

  hasField(path: string): boolean {
    return this.#records.some((record) =>
      fieldsOf(record)
        .keys()
        .some((place) => isWithin(place, path)),
    );
  }

  isAsLongAs(records: readonly Result[]): boolean {
    return this.#resultsIn(records).length >= this.#records.length;
  }

  /**
   * Learns which fields to ignore. Compares each record of a second run with the most similar expected record. Later comparisons ignore
   * every field that differs here, or that has the current time or a position: two runs may share these by chance.
   * @param mayVary limits the values that are ignored because they differ
   */
  learnFrom(records: readonly Result[], now: number, mayVary = (_value?: string) => true): void {
    for (const record of this.#resultsIn(records)) {
      const fields = new Map(this.#fieldsOf(record));
      for (const place of this.#findDifferences(record, this.#records)) if (mayVary(fields.get(place))) this.#varying.add(place);
      for (const [place, value] of fields) if (hasRecentTime(value, now) || isPosition(place)) this.#varying.add(place);
    }
  }

  /** Returns a text that is equal for records that differ only in ignored fields. */
  readonly identify = (record: Result): string => JSON.stringify(this.#fieldsOf(record).sort());

  isCompleteIn(written: readonly Result[]): boolean {
    return this.#findMismatches(this.#resultsIn(written))[0].length === 0;
  }

  /** Compares written records with the expected output. @returns one line for each difference */
  compare(written: readonly Result[]): string[] {
    const records = this.#resultsIn(written);
    const isSame = subtractBoth(this.#records, records, this.identify).flat().length === 0;
    if (isSame) return this.#describe('has another order', this.#findReordered(records));
    const [lacking, extra] = this.#findMismatches(records);
    return [...this.#describe('lacks', lacking), ...this.#describe('also has', extra)];
  }

  /** Returns the fields that differ, if the written records seem to be the expected ones with a small change. */
  findChangedFields(written: readonly Result[]): string[] {
    const [lacking, extra] = this.#findMismatches(this.#resultsIn(written));
    const changed = lacking.length > 0 && lacking.length === extra.length ? this.#findDifferences(lacking[0]!, extra) : [];
    return changed.length <= maxChanged ? changed : [];
  }

  /**
   * Returns the expected records that are missing, and the records that are not expected. Accepts other numbers as ids: a database skips
   * numbers after a rollback, and Hibernate skips 50 after a restart.
   */
  #findMismatches(records: readonly Result[]): [Result[], Result[]] {
    const fieldsWithoutIds = (record: Result) => this.#fieldsOf(record).filter((field) => !isGeneratedId(...field));
    return subtractBoth(...subtractBoth(this.#records, records, this.identify), (record) =>
      JSON.stringify(fieldsWithoutIds(record).sort()),
    );
  }

  #describe(problem: string, records: readonly Result[]): string[] {
    return records.length === 0
      ? []
      : [
          `${this.#name} ${problem}: ${listFirst(
            records.map((record) => formatResult(record, this.#fieldsOf(record))),
            maxListed,
          )}`,
        ];
  }

  /** Returns the records of a key that are in another order than expected. */
  #findReordered(records: readonly Result[]): Result[] {
    const { ordered } = this.#rules;
    if ([...this.#varying, ...this.#ignored].some((place) => isWithin(place, 'key'))) return [];
    const ofKey = (all: readonly Result[], key: string | null) => all.filter((record) => record.key === key);
    const isMoved = (key: string) => ofKey(records, key).map(this.identify).join() !== ofKey(this.#records, key).map(this.identify).join();
    const moved = records.find(({ key }) => key !== null && (ordered === 'all' || ordered.has(key)) && isMoved(key));
    return moved === undefined ? [] : ofKey(records, moved.key);
  }

  /** Returns the fields in which a record differs from the most similar of the others. */
  #findDifferences(record: Result, others: readonly Result[]): string[] {
    const own = new Map(this.#fieldsOf(record));
    const differences = others
      .map((other) => new Map(this.#fieldsOf(other)))
      .map((other) => [...new Set([...own.keys(), ...other.keys()])].filter((place) => own.get(place) !== other.get(place)));
    return differences.sort((a, b) => a.length - b.length)[0] ?? [];
  }

  #resultsIn(records: readonly Result[]): readonly Result[] {
    if (!this.#rules.isTable) return records;
    const latest = new Map(records.map((record) => [record.keyBytes?.toString('hex') ?? record, record]));
    return [...latest.values()].filter(({ value }) => value !== null);
  }

  #fieldsOf(record: Result): [place: string, value: string][] {
    const ignored = [...this.#varying, ...this.#ignored];
    return [...fieldsOf(record)].filter(([place]) => !ignored.some((path) => isWithin(place, path)));
  }
}

function isWithin(place: string, path: string): boolean {
  return place === path || place.startsWith(`${path}.`);
}

/** Returns the multiset differences `a - b` and `b - a`. */
function subtractBoth(a: readonly Result[], b: readonly Result[], identify: (record: Result) => string): [Result[], Result[]] {
  const remaining = Map.groupBy(b, identify);
  return [a.filter((record) => remaining.get(identify(record))?.shift() === undefined), [...remaining.values()].flat()];
}
