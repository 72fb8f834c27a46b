import { type DeliveryBatch, deliveryStates } from './delivery.ts';

/**
 * Merges changed batches into the stored batches. If both lists contain an offset, the more advanced delivery state wins, so a delayed
 * write cannot undo newer writes. Removes everything below `startOffset`, and merges neighbors with the same state.
 * @param stored in order, without overlaps, as this function returns them
 */
export function mergeStoredBatches(
  stored: readonly DeliveryBatch[],
  changes: readonly DeliveryBatch[],
  startOffset: bigint,
): DeliveryBatch[] {
  const merged: DeliveryBatch[] = [];
  const lists = [stored, [...changes].sort((a, b) => (a.firstOffset < b.firstOffset ? -1 : 1))] as const;
  const indexes = [0, 0] as [number, number];
  for (let offset = startOffset; ;) {
    let here: DeliveryBatch | undefined;
    /** The next offset at which a batch starts or ends. */
    let boundary: bigint | undefined;
    for (const side of [0, 1] as const) {
      const list = lists[side];
      while (indexes[side] < list.length && list[indexes[side]]!.lastOffset < offset) indexes[side]++;
      const batch = list[indexes[side]];
      if (batch === undefined) continue;
      const isHere = batch.firstOffset <= offset;
      if (isHere && (here === undefined || isLaterState(batch, here))) here = batch;
      const end = isHere ? batch.lastOffset + 1n : batch.firstOffset;
      if (boundary === undefined || end < boundary) boundary = end;
    }
    if (boundary === undefined) return merged;
    if (here !== undefined) append(merged, { ...here, firstOffset: offset, lastOffset: boundary - 1n });
    offset = boundary;
  }
}

/**
 * Whether `a` is a later delivery state than `b`. Compares the delivery counts first, because the count of a record never decreases. For
 * equal counts, the higher state code is the later state.
 */
function isLaterState(a: DeliveryBatch, b: DeliveryBatch): boolean {
  if (a.deliveryCount !== b.deliveryCount) return a.deliveryCount > b.deliveryCount;
  return deliveryStates[a.state] > deliveryStates[b.state];
}

function append(merged: DeliveryBatch[], batch: DeliveryBatch): void {
  const last = merged.at(-1);
  const continues = last?.lastOffset === batch.firstOffset - 1n && last.state === batch.state && last.deliveryCount === batch.deliveryCount;
  if (continues) merged[merged.length - 1] = { ...last, lastOffset: batch.lastOffset };
  else merged.push(batch);
}
