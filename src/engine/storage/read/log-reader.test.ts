import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { buildRecordBatch } from '#protocol';
import { createLog, startWorld } from '../testing.ts';

const timestamps = fc.array(fc.integer({ min: 1, max: 30 }), { minLength: 1, maxLength: 4 });
const batches = fc.array(fc.record({ timestamps, endsSegment: fc.boolean() }), { minLength: 1, maxLength: 6 });

test('after DeleteRecords, each search by timestamp finds the first match among the remaining records', async () => {
  const property = fc.property(batches, fc.nat(), fc.integer({ min: 0, max: 31 }), async (written, deleted, wanted) => {
    const { log } = await createLog(startWorld());
    for (const { timestamps, endsSegment } of written) {
      const records = timestamps.map((timestamp) => ({ value: Buffer.from('x'), timestamp }));
      log.append(buildRecordBatch({ timestamp: timestamps[0]!, records }), { leaderEpoch: 0, origin: 'client' });
      if (endsSegment) log.roll();
    }
    const all = written.flatMap((batch) => batch.timestamps);
    const startOffset = deleted % (all.length + 1);
    await log.flush();
    log.highWatermark = log.logEndOffset;

    await log.incrementLogStartOffset(BigInt(startOffset));

    const firstFrom = (min: number) => {
      const offset = all.findIndex((timestamp, index) => index >= startOffset && timestamp >= min);
      return offset < 0 ? undefined : { offset: BigInt(offset), timestamp: BigInt(all[offset]!), leaderEpoch: 0 };
    };
    expect(await log.reader.offsetOfMaxTimestamp()).toEqual(firstFrom(Math.max(...all.slice(startOffset))));
    expect(await log.reader.offsetForTimestamp(BigInt(wanted))).toEqual(firstFrom(wanted));
  });

  await fc.assert(property);
});
