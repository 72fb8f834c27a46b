import { parseRecordValue, type SentBatch } from './history.ts';

/** A record that was read from a partition after a crash. */
export interface ReadRecord {
  readonly offset: bigint;
  readonly value: string;
}

/**
 * Compares the records in a partition with the batches that producers have sent to it. Every acknowledged record must exist once, at its
 * acknowledged offset. No record may be duplicated. The records of each producer must be in the order in which it sent them. A batch must
 * exist completely or not at all. There must be no offset gaps.
 * @returns descriptions of the first hundred problems
 */
export function checkPartition(partition: number, sent: readonly SentBatch[], log: readonly ReadRecord[]): string[] {
  const problems: string[] = [];
  const offsets = new Map<string, bigint>();
  const lastOfStream = new Map<string, number>();
  const positionOf = (offset: bigint) => `partition ${partition}, offset ${offset}`;

  for (const [index, { offset, value }] of log.entries()) {
    if (offset !== BigInt(index)) {
      problems.push(`${positionOf(offset)}: expected offset ${index}`);
      break;
    }
    const record = parseRecordValue(value);
    if (record === undefined || record.partition !== partition) {
      problems.push(`${positionOf(offset)}: no producer sent "${value.slice(0, 60)}" to this partition`);
      continue;
    }
    const name = `${record.stream}/${record.number}`;
    const earlier = offsets.get(name);
    if (earlier !== undefined) problems.push(`${positionOf(offset)}: ${name} is also at offset ${earlier}`);
    else offsets.set(name, offset);
    const last = lastOfStream.get(record.stream) ?? -1;
    if (record.number < last && earlier === undefined) problems.push(`${positionOf(offset)}: ${name} comes after number ${last}`);
    lastOfStream.set(record.stream, Math.max(last, record.number));
  }

  let accounted = 0;
  for (const batch of sent) {
    if (batch.partition !== partition) continue;
    const name = `${batch.stream}/${batch.first}..${batch.first + batch.count - 1}`;
    const found = Array.from({ length: batch.count }, (_, i) => offsets.get(`${batch.stream}/${batch.first + i}`));
    const present = found.filter((offset) => offset !== undefined).length;
    accounted += present;
    if (batch.outcome === 'acknowledged' && present < batch.count) {
      problems.push(
        `partition ${partition}: ${name} was acknowledged at offset ${batch.baseOffset ?? '?'}, but ${batch.count - present} of its records are lost`,
      );
    } else if (batch.outcome === 'refused' && present > 0) {
      problems.push(`partition ${partition}: ${name} was rejected, but ${present} of its records exist`);
    } else if (present > 0 && present < batch.count) {
      problems.push(`partition ${partition}: only ${present} records of the batch ${name} exist`);
    } else if (present > 0) {
      const base = found[0]!;
      if (batch.baseOffset !== undefined && base !== batch.baseOffset) {
        problems.push(`partition ${partition}: ${name} was acknowledged at offset ${batch.baseOffset}, but is at ${base}`);
      }
      if (found.some((offset, i) => offset !== base + BigInt(i)))
        problems.push(`partition ${partition}: the records of ${name} are not contiguous`);
    }
  }
  if (accounted < offsets.size) problems.push(`partition ${partition}: ${offsets.size - accounted} records were never sent`);
  return problems.slice(0, 100);
}
