/**
 * Evens out disk usage by swapping a large replica on a fuller ("heavy") broker for a small replica on an emptier ("light") broker. The
 * replica counts stay as even as they were.
 */
import { firstIndexWhere, type Steps } from '#util';
import { addedCopies, canMove, type Draft, type DraftBroker, type DraftPartition, lowest } from './draft.ts';
import { compensate, negligibleBytes, reordering } from './spread-counts.ts';

/**
 * Balancing by bytes starts if the ratio between the disk usage of two brokers exceeds this value. It is higher than the target ratio, so
 * that growing partitions do not restart the balancing at once.
 */
const startRatio = 1.08;
const goalRatio = 1.04;
/**
 * Minimum gain that makes a swap of two replicas worth the copying, as a fraction of a replica size. That size is the maximum of two
 * values: the larger swapped replica, and the average replica on the fuller broker.
 */
const minGainShare = 0.02;
const maxCandidates = 4;

/**
 * Swaps replicas until the disk usage of all brokers is within 4 % of each other, or until no swap helps. Starts only if the usage of two
 * brokers differs by more than 8 %, and a swap can reduce that difference.
 */
export function* spreadBytes(draft: Draft): Steps<void> {
  const meanBytes = draft.available.reduce((sum, broker) => sum + broker.bytes, 0) / draft.available.length;
  const stuck = new Map(draft.available.map((broker) => [broker, new Set<DraftBroker>()]));
  for (let ratio = startRatio; ;) {
    const pair = findWidestPair(draft, ratio, stuck);
    if (pair === undefined) return;
    const [heavy, light] = pair;
    // Stop swapping when one of the two brokers reaches the mean disk usage. A broker that crossed the mean would need further swaps with
    // other brokers.
    const level = light.bytes < meanBytes && meanBytes < heavy.bytes ? meanBytes : (heavy.bytes + light.bytes) / 2;
    if (yield* shiftBytes(draft, heavy, light, level)) ratio = goalRatio;
    else stuck.get(heavy)!.add(light);
  }
}

function findWidestPair(draft: Draft, ratio: number, stuck: Map<DraftBroker, Set<DraftBroker>>): [DraftBroker, DraftBroker] | undefined {
  const ascending = draft.available.toSorted((a, b) => a.bytes - b.bytes);
  const pairs = ascending.flatMap((heavy): [DraftBroker, DraftBroker][] => {
    const light = ascending.find((broker) => !stuck.get(heavy)!.has(broker))!;
    return heavy.bytes > light.bytes * ratio && heavy.bytes - light.bytes >= negligibleBytes ? [[heavy, light]] : [];
  });
  return lowest(pairs, ([heavy, light]) => [light.bytes - heavy.bytes]);
}

/** Replicas that may be swapped, sorted by size. */
interface Offer {
  readonly large: DraftPartition[];
  readonly small: DraftPartition[];
}

interface Swap {
  readonly offer: Offer;
  readonly large: DraftPartition;
  /** The partition whose replica moves in the opposite direction. Undefined if only `large` moves. */
  readonly small: DraftPartition | undefined;
  /** The gain of the swap in bytes. The difference in disk usage between the two brokers shrinks by twice this amount. */
  readonly gainBytes: number;
}

/** Swaps replicas between two brokers until one of them holds `level` bytes. Returns false if no swap helps. */
function* shiftBytes(draft: Draft, heavy: DraftBroker, light: DraftBroker, level: number): Steps<boolean> {
  const larges = yield* listMovable(heavy, light);
  const smalls = yield* listMovable(light, heavy);
  const offers = new Set(larges.flatMap((large) => smalls.map((small): Offer => ({ large, small }))));
  let hasSwapped = false;
  while (heavy.bytes > level && light.bytes < level) {
    const swaps: Swap[] = [];
    for (const offer of offers) {
      swaps.push(...findSwaps(offer, heavy, light));
      yield;
    }
    // Choose the swap with the highest gain relative to its cost. The cost is the change in the number of replicas that the plan must copy,
    // from -2 to 2.
    const swap = lowest(swaps, ({ large, small, gainBytes }) => {
      const copies = addedCopies(large, heavy, light) + (small === undefined ? 0 : addedCopies(small, light, heavy));
      const needsReordering = (large.replicas[0] === heavy) !== (small?.replicas[0] === light);
      return [-gainBytes / (3 + copies + Number(needsReordering)), sizeOf(large)];
    });
    if (swap === undefined) break;
    const { offer, large, small } = swap;
    if (yield* draft.attempt(applySwap(draft, swap, heavy, light))) {
      hasSwapped = true;
      offer.large.splice(offer.large.lastIndexOf(large), 1);
      if (small !== undefined) offer.small.splice(offer.small.indexOf(small), 1);
    } else offers.delete(offer);
  }
  return hasSwapped;
}

/**
 * Lists the replicas that can move from `from` to `to`. Followers and preferred leaders are in separate lists. Swapping a leader for a
 * follower would change the leader counts, which cannot always be evened out again.
 */
function* listMovable(from: DraftBroker, to: DraftBroker): Steps<DraftPartition[][]> {
  const movable = from.partitions.filter((partition) => canMove(partition, from, to));
  const lists: DraftPartition[][] = [];
  for (const isLeader of [false, true]) {
    yield;
    lists.push(movable.filter(({ replicas }) => (replicas[0] === from) === isLeader).sort((a, b) => sizeOf(a) - sizeOf(b)));
  }
  return lists;
}

/**
 * Finds candidate swaps. Pairs each of the smallest replicas on `light` with the replicas on `heavy` that best even out the bytes of the
 * two brokers.
 */
function findSwaps(offer: Offer, heavy: DraftBroker, light: DraftBroker): Swap[] {
  const gap = heavy.bytes - light.bytes;
  const averageBytes = heavy.bytes / heavy.partitions.length;
  const swaps: Swap[] = [];
  const mayMove = heavy.partitions.length > light.partitions.length;
  for (let index = mayMove ? -1 : 0; index < offer.small.length && swaps.length < maxCandidates; index++) {
    const small = index < 0 ? undefined : offer.small[index];
    const above = countSmaller(offer.large, sizeOf(small) + gap / 2);
    for (const large of offer.large.slice(Math.max(0, above - 1), above + 1)) {
      const shifted = sizeOf(large) - sizeOf(small);
      const gainBytes = Math.min(shifted, gap - shifted);
      if (gainBytes > Math.max(sizeOf(large), averageBytes) * minGainShare) swaps.push({ offer, large, small, gainBytes });
    }
  }
  return swaps;
}

function* applySwap(draft: Draft, { large, small }: Swap, heavy: DraftBroker, light: DraftBroker): Steps<boolean> {
  const leadersBefore = heavy.leaders;
  draft.move(large, heavy, light);
  if (small !== undefined) draft.move(small, light, heavy);
  if (heavy.leaders === leadersBefore) return true;
  const [giver, taker] = heavy.leaders < leadersBefore ? [heavy, light] : [light, heavy];
  return yield* compensate(draft, reordering(draft), giver, taker);
}

function countSmaller(sorted: readonly DraftPartition[], bytes: number): number {
  return firstIndexWhere(sorted.length, (index) => sizeOf(sorted[index]) >= bytes);
}

function sizeOf(partition: DraftPartition | undefined): number {
  return partition?.layout.bytes ?? 0;
}
