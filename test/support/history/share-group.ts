import type { History } from './history.ts';

export interface ShareGroupState {
  /** Deliveries and acknowledgements that a correct broker never allows. */
  readonly violations: string[];
  /** Records that the group must be done with, but has neither acknowledged nor exhausted. */
  readonly unfinished: string[];
  /** Records whose last acknowledgement had no response. */
  unknown: number;
  /** Records that have reached the delivery count limit without an acknowledgement. */
  exhausted: number;
}

interface RecordState {
  deliveryCount: number;
  /** True while the last acknowledgement has no response. */
  mayBeCompleted: boolean;
  completedAt?: number;
}

/** Replays the deliveries and acknowledgements of a share group. Clients also use it to wait until the group has caught up. */
export function replayShareGroup(history: History, group: string): ShareGroupState {
  const result: ShareGroupState = { violations: [], unfinished: [], unknown: 0, exhausted: 0 };
  const partitions: (RecordState | undefined)[][] = [];
  let expected: { ends: readonly number[]; deliveryCountLimit?: number } = { ends: [] };
  for (const event of history.events) {
    if (event.type === 'roll back') {
      expected = { ends: [] };
      for (const [partition, records = []] of partitions.entries()) {
        records.splice(event.ends[partition] ?? 0);
        // The restore point may lack later acknowledgements, so the group may get these records again.
        for (const [offset, record] of records.entries())
          if ((record?.completedAt ?? -1) >= event.restoredAfter) records[offset] = { deliveryCount: 0, mayBeCompleted: true };
      }
    }
    if (!('group' in event) || event.group !== group) continue;
    if (event.type === 'drained') expected = event;
    if (event.type !== 'deliver' && event.type !== 'acknowledge') continue;
    for (let offset = event.first; offset <= event.last; offset++) {
      const record = ((partitions[event.partition] ??= [])[offset] ??= { deliveryCount: 0, mayBeCompleted: false });
      const report = (what: string) => result.violations.push(`group ${group}: ${event.partition}/${offset} ${what}`);
      // A delivery proves that no earlier acknowledgement has completed the record.
      record.mayBeCompleted = event.type === 'acknowledge' && event.outcome === 'sent';
      if (event.type === 'deliver') {
        const { deliveryCount = record.deliveryCount } = event;
        if (record.completedAt !== undefined) report('is delivered again after it was completed');
        if (deliveryCount < record.deliveryCount) report(`has delivery count ${deliveryCount} after ${record.deliveryCount}`);
        record.deliveryCount = deliveryCount;
      } else if (event.outcome === 'completed') {
        if (record.completedAt !== undefined) report('is completed twice');
        record.completedAt = event.at;
      }
    }
  }
  for (const [partition, end] of expected.ends.entries()) {
    for (let offset = 0; offset < end; offset++) {
      const record = partitions[partition]?.[offset];
      if (record?.completedAt !== undefined) continue;
      if (record?.mayBeCompleted) result.unknown++;
      else if ((record?.deliveryCount ?? 0) >= (expected.deliveryCountLimit ?? Number.POSITIVE_INFINITY)) result.exhausted++;
      else result.unfinished.push(`group ${group}: ${partition}/${offset} was never ${record === undefined ? 'delivered' : 'completed'}`);
    }
  }
  return result;
}
