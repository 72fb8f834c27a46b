/**
 * Evens out the counts of replicas and preferred leaders, using augmenting paths. Each broker on a path passes one replica or leadership to
 * the next broker. The path ends at a broker that has too few.
 */
import { getOrInsert, type Steps } from '#util';
import { addedCopies, canMove, type Draft, type DraftBroker, type DraftPartition, lowest, topicSkew } from './draft.ts';

/** A way to pass one replica or one preferred leader from a broker to another. */
export interface Transfer {
  count(broker: DraftBroker): number;
  /** Chooses the partition whose replica or leadership `from` passes to `to`. Returns undefined if no partition is suitable. */
  pick(from: DraftBroker, to: DraftBroker): DraftPartition | undefined;
  /**
   * Passes the partition's replica or preferred leadership to the broker `to`.
   * @returns false if the transfer has failed; the caller must then undo its changes
   */
  apply(partition: DraftPartition, from: DraftBroker, to: DraftBroker): Steps<boolean>;
}

/** Size differences below this number of bytes are ignored as noise. */
export const negligibleBytes = 64 * 1024;

/**
 * Creates a transfer that moves a replica. With `weighsBytes`, the transfer prefers a replica whose size also evens out the disk usage of
 * the two brokers.
 */
export function replicaMove(draft: Draft, { weighsBytes = false, movesLeaders = true }): Transfer {
  return {
    count: (broker) => broker.partitions.length,
    pick(from, to) {
      const idealBytes = Math.max(0, from.bytes - to.bytes) / Math.max(1, from.partitions.length - to.partitions.length);
      const needsLeader = from.leaders > to.leaders;
      return from.pick(
        (partition) => (movesLeaders || partition.replicas[0] !== from) && canMove(partition, from, to),
        (partition) => {
          const { bytes } = partition.layout;
          return [
            addedCopies(partition, from, to),
            weighsBytes && Math.floor(Math.abs(bytes - idealBytes) / Math.max(negligibleBytes, idealBytes / 4)),
            topicSkew(partition, 'replicas', from, to),
            (partition.replicas[0] === from) !== needsLeader,
            weighsBytes ? Math.abs(bytes - idealBytes) : bytes,
          ];
        },
      );
    },
    *apply(partition, from, to) {
      draft.move(partition, from, to);
      yield;
      return true;
    },
  };
}

/** Creates a transfer that makes another existing replica the preferred leader. No records are copied. */
export function reordering(draft: Draft, mayReorder: (partition: DraftPartition) => boolean = () => true): Transfer {
  return {
    count: (broker) => broker.leaders,
    pick: (from, to) =>
      from.pick(
        (partition) => partition.replicas[0] === from && partition.replicas.includes(to) && mayReorder(partition),
        (partition) => [
          topicSkew(partition, 'leaders', from, to),
          partition.replicas.every((broker, index) => broker.id === partition.layout.replicas[index]),
        ],
      ),
    *apply(partition, _from, to) {
      draft.prefer(partition, to);
      yield;
      return true;
    },
  };
}

/**
 * Creates a transfer that changes the preferred leader by moving a replica to the new leader's broker. Followers move in the opposite
 * direction, so that the replica counts stay the same. This is needed for topics with one replica.
 */
export function leaderMove(draft: Draft): Transfer {
  const followerMove = replicaMove(draft, { movesLeaders: false });
  const giversOf = (partition: DraftPartition, to: DraftBroker) =>
    partition.replicas.filter((broker) => broker.isAvailable && canMove(partition, broker, to));
  return {
    count: (broker) => broker.leaders,
    pick: (from, to) =>
      from.pick(
        (partition) => partition.replicas[0] === from && (partition.replicas.includes(to) || giversOf(partition, to).length > 0),
        (partition) => [
          !partition.replicas.includes(to),
          !canMove(partition, from, to),
          addedCopies(partition, from, to),
          topicSkew(partition, 'leaders', from, to),
          partition.layout.bytes,
        ],
      ),
    *apply(partition, _from, to) {
      const giver = lowest(giversOf(partition, to), (broker) => [-broker.partitions.length]);
      if (giver !== undefined) draft.move(partition, giver, to);
      draft.prefer(partition, to);
      return giver === undefined || (yield* compensate(draft, followerMove, giver, to));
    },
  };
}

/**
 * Evens out the number of replicas or leaders per broker. Stops when no chain of transfers leads from any broker to a broker whose count is
 * lower by two or more.
 */
export function* spread(draft: Draft, transfer: Transfer): Steps<void> {
  // Repeat until a pass makes no transfer, which proves that no path is left. One pass is not enough: it skips known dead ends, but its own
  // transfers can reopen them.
  for (let hasTransferred = true; hasTransferred;) {
    hasTransferred = false;
    const paths = new Paths(draft, transfer);
    const sources = new Set(draft.available);
    while (sources.size > 0) {
      const source = lowest([...sources], (broker) => [-transfer.count(broker)])!;
      if (yield* paths.transfer(source, transfer.count(source) - 2)) hasTransferred = true;
      else sources.delete(source);
    }
  }
}

/**
 * Evens out the brokers' counts after `giver` has passed a replica or a preferred leadership to `taker`.
 * @returns false if the counts stay less even than they were before that transfer
 */
export function* compensate(draft: Draft, transfer: Transfer, giver: DraftBroker, taker: DraftBroker): Steps<boolean> {
  if (transfer.count(taker) <= transfer.count(giver) + 1) return true;
  return yield* new Paths(draft, transfer).transfer(taker, transfer.count(giver));
}

type Path = readonly DraftBroker[];

class Paths {
  readonly #draft: Draft;
  readonly #transfer: Transfer;
  readonly #deadEnds = new Map<DraftBroker, Set<DraftBroker>>();

  constructor(draft: Draft, transfer: Transfer) {
    this.#draft = draft;
    this.#transfer = transfer;
  }

  /**
   * Makes transfers along a shortest path from `source` to a broker whose count is at most `maxCount`. Returns false if there is no such
   * path.
   */
  *transfer(source: DraftBroker, maxCount: number): Steps<boolean> {
    const { count } = this.#transfer;
    const brokers = this.#draft.available.filter((broker) => broker !== source).sort((a, b) => count(a) - count(b));
    const targets = brokers.filter((broker) => count(broker) <= maxCount);
    if (targets.length === 0) return false;
    let unvisited: Set<DraftBroker> | undefined;
    const queue: Path[] = [[source]];
    for (const path of queue) {
      const last = path.at(-1)!;
      for (const target of targets) {
        if (!this.#deadEndsOf(last).has(target) && (yield* this.#draft.attempt(this.#follow([...path, target])))) return true;
      }
      unvisited ??= new Set(brokers.slice(targets.length));
      for (const next of unvisited) {
        if (this.#deadEndsOf(last).has(next)) continue;
        if (this.#transfer.pick(last, next) === undefined) this.#deadEndsOf(last).add(next);
        else if (unvisited.delete(next)) queue.push([...path, next]);
        yield;
      }
    }
    return false;
  }

  /** Makes the transfers along a path. Starts with the last step, because all other steps are known to be possible. */
  *#follow(path: Path): Steps<boolean> {
    for (let index = path.length - 1; index > 0; index--) {
      const [from, to] = [path[index - 1]!, path[index]!];
      const partition = this.#transfer.pick(from, to);
      yield;
      if (partition !== undefined && (yield* this.#transfer.apply(partition, from, to))) continue;
      this.#deadEndsOf(from).add(to);
      return false;
    }
    return true;
  }

  #deadEndsOf(from: DraftBroker): Set<DraftBroker> {
    return getOrInsert(this.#deadEnds, from, () => new Set());
  }
}
