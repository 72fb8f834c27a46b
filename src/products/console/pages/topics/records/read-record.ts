import { api } from '../../../api.ts';
import { currentLocation } from '../../../router.tsx';
import type { RecordAddress } from './record-address.ts';
import { readQuery, showsUncommitted } from './record-query.ts';
import { type ShownRecord, toShownRecord } from './shown-record.ts';

/** Reads the record at an offset. @throws KafkaHttpError with the reason, if there is no record at this offset */
export async function readRecord({ topic, partition, offset }: RecordAddress, signal: AbortSignal): Promise<ShownRecord> {
  const { records } = await api.readRecordsPage({ topic, partition, offset, limit: 1, value: 'text', ...isolationOfList() }, { signal });
  const [record] = records;
  if (record !== undefined && String(record.offset) === String(offset)) return toShownRecord(record);
  await api.readRecord({ topic, partition, offset: String(offset), ...isolationOfList() }, { signal });
  throw new Error(`There is no record at offset ${offset}.`);
}

/** Finds the next record of the partition. */
export async function findNext({ topic, partition, offset }: RecordAddress): Promise<RecordAddress | undefined> {
  return (await readPage({ topic, partition, offset: BigInt(offset) + 1n })).records[0];
}

/**
 * Finds the previous record of the partition. The API reads only forwards, and transactions and compaction leave gaps between offsets. So
 * this function goes back in doubling steps until it finds a record. A binary search then finds the nearest record.
 */
export async function findPrevious({ topic, partition, offset }: RecordAddress): Promise<RecordAddress | undefined> {
  const end = BigInt(offset);
  const find = async (from: bigint) => {
    const { records, gaps } = await readPage({ topic, partition, offset: from });
    const [record] = records;
    return {
      record: record !== undefined && BigInt(record.offset) < end ? record : undefined,
      isDeleted: gaps?.some(({ reason }) => reason === 'deleted') === true,
    };
  };
  /** Invariant of the search: there are no records between `high` and `end`. */
  let high = end;
  for (let step = 1n; high > 0n; step *= 2n) {
    const from = end > step ? end - step : 0n;
    let { record: found, isDeleted } = await find(from);
    if (found === undefined) {
      if (isDeleted) return undefined;
      high = from;
      continue;
    }
    while (BigInt(found.offset) + 1n < high) {
      const middle = (BigInt(found.offset) + 1n + high) / 2n;
      const { record } = await find(middle);
      if (record === undefined) high = middle;
      else found = record;
    }
    return found;
  }
  return undefined;
}

function readPage({ topic, partition, offset }: { topic: string; partition: number; offset: bigint }) {
  return api.readRecordsPage({ topic, partition, offset: String(offset), limit: 1, value: 'text', ...isolationOfList() });
}

/** Returns the isolation level of the record list, so that the record panel beside the list can see the same records. */
function isolationOfList(): { isolation?: 'read_uncommitted' } {
  return showsUncommitted(readQuery(currentLocation().query)) ? { isolation: 'read_uncommitted' } : {};
}
