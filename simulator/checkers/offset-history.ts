import { Violation } from '../violation.ts';
import type { HistoryClock } from './history-clock.ts';
import type { Transaction } from './transaction.ts';

/**
 * A commit of a group's offset for one partition, or a deletion of this offset. Each commit stores its id in the metadata field of the
 * committed offset. The id shows which commit an offset fetch has returned.
 */
export interface Commit {
  readonly id: string;
  readonly group: string;
  readonly partitionKey: string;
  /** -1 for a deletion. */
  readonly offset: bigint;
  readonly sentAt: number;
  readonly transaction: Transaction | undefined;
  /**
   * Returns true while the client that sent the commit still owns the partition. During this time, the committed offset must not expire.
   */
  readonly isLive: () => boolean;
  /** Logical time at which the commit was acknowledged, or first returned by an offset fetch. */
  acknowledgedAt: number | undefined;
  /** The error code that proves that the coordinator did not store the commit. Undefined if there was no such error. */
  rejection: string | undefined;
}

/** A committed offset in an OffsetFetch response. */
export interface FetchedOffset {
  readonly committedOffset: bigint;
  readonly metadata: string | null;
}

/**
 * Checks the committed offsets of consumer groups. An offset fetch from any broker must return the last acknowledged commit or a later
 * commit. It must never return a rejected commit, or a commit from an aborted transaction (G3, G7, G8, T6).
 */
export class OffsetHistory {
  readonly #clock: HistoryClock;
  readonly #commits = new Map<string, Commit[]>();
  readonly #byId = new Map<string, Commit>();
  readonly #onFetched: (transaction: Transaction, how: string) => void;
  acknowledgedCount = 0;
  readonly #mayExpire: boolean;
  #ids = 0;

  /**
   * @param options.onFetched called when a fetch returns an offset that a transaction committed
   * @param options.mayExpire true if offsets of inactive groups may expire
   */
  constructor(clock: HistoryClock, options: { onFetched?: (transaction: Transaction, how: string) => void; mayExpire?: boolean } = {}) {
    this.#clock = clock;
    this.#onFetched = options.onFetched ?? (() => {});
    this.#mayExpire = options.mayExpire ?? false;
  }

  recordCommitRequest(
    group: string,
    partitionKey: string,
    offset: bigint,
    by: string,
    of: { transaction?: Transaction; isLive?: () => boolean } = {},
  ): Commit {
    const { transaction, isLive = () => true } = of;
    const id = `${by}#${this.#ids++}`;
    const commit: Commit = {
      id,
      group,
      partitionKey,
      offset,
      sentAt: this.#clock.tick(),
      transaction,
      isLive,
      acknowledgedAt: undefined,
      rejection: undefined,
    };
    const key = `${group}/${partitionKey}`;
    const commits = this.#commits.get(key) ?? [];
    this.#commits.set(key, commits);
    commits.push(commit);
    this.#byId.set(id, commit);
    return commit;
  }

  recordAcknowledgement(commit: Commit): void {
    this.acknowledgedCount++;
    commit.acknowledgedAt ??= this.#clock.tick();
  }

  recordRejection(commit: Commit, why: string): void {
    commit.rejection = why;
    if (commit.acknowledgedAt !== undefined)
      throw new Violation('G3', `${describeCommit(commit)} was returned by a fetch, but is rejected now: ${why}`);
  }

  /** Removes a commit that the coordinator certainly did not store. */
  removeRejected(commit: Commit): void {
    const commits = this.#commits.get(`${commit.group}/${commit.partitionKey}`)!;
    commits.splice(commits.indexOf(commit), 1);
  }

  /** The current logical time. Read it before each offset fetch. */
  now(): number {
    return this.#clock.tick();
  }

  /** Checks the response to an offset fetch. @param fetchedAt the value of {@link now} before the request */
  recordFetch(group: string, partitionKey: string, { committedOffset, metadata }: FetchedOffset, fetchedAt: number): void {
    const where = `the committed offset of ${group} in ${partitionKey}`;
    const commits = this.#commits.get(`${group}/${partitionKey}`) ?? [];
    if (committedOffset === -1n) {
      this.#checkMissingOffset(where, commits, fetchedAt);
      return;
    }
    const commit = this.#byId.get(metadata ?? '');
    if (commit === undefined || commit.group !== group || commit.partitionKey !== partitionKey || commit.offset !== committedOffset)
      throw new Violation('G3', `${where} is ${committedOffset} ("${metadata}"), which no client committed`);
    const how = `${where} is ${committedOffset} from commit ${commit.id}`;
    if (commit.rejection !== undefined) throw new Violation('G3', `${how}, which was rejected: ${commit.rejection}`);
    if (commit.transaction !== undefined) this.#onFetched(commit.transaction, how);
    const newer = commits.find((other) => wasEffectiveBefore(other, fetchedAt) && latestEffectiveTime(commit) < other.sentAt);
    if (newer !== undefined) throw new Violation('G3', `${how}, but ${describeCommit(newer)} was acknowledged after it`);
    commit.acknowledgedAt ??= this.#clock.tick();
  }

  /**
   * Checks an OffsetFetch response without an offset. This response is correct only if the group has never committed an offset for the
   * partition, or if the committed offset was deleted or has expired.
   */
  #checkMissingOffset(where: string, commits: readonly Commit[], fetchedAt: number): void {
    const deletions = commits.filter(({ offset }) => offset === -1n);
    const lost = commits.find(
      (commit) =>
        commit.offset !== -1n &&
        wasEffectiveBefore(commit, fetchedAt) &&
        (!this.#mayExpire || commit.isLive()) &&
        deletions.every((deletion) => deletion.acknowledgedAt !== undefined && deletion.acknowledgedAt < commit.sentAt),
    );
    if (lost !== undefined)
      throw new Violation(this.#mayExpire ? 'G7' : 'G8', `${where} is missing, but ${describeCommit(lost)} was acknowledged`);
  }
}

/**
 * Returns the logical time by which the commit has certainly taken effect. Returns Infinity while the result of the commit or of its
 * transaction is unknown.
 */
function latestEffectiveTime({ acknowledgedAt, transaction }: Commit): number {
  return transaction === undefined ? (acknowledgedAt ?? Number.POSITIVE_INFINITY) : (transaction.endedAt ?? Number.POSITIVE_INFINITY);
}

/** True if the commit had certainly taken effect before the offset fetch was sent. */
function wasEffectiveBefore(commit: Commit, fetchedAt: number): boolean {
  const { transaction, acknowledgedAt } = commit;
  if (transaction !== undefined && (acknowledgedAt === undefined || transaction.outcome !== 'committed')) return false;
  return latestEffectiveTime(commit) < fetchedAt;
}

function describeCommit({ id, offset }: Commit): string {
  return offset === -1n ? `the deletion ${id}` : `the commit ${id} of ${offset}`;
}
