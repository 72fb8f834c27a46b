import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { nodePlatform, silentLogger } from '#platform';
import { batchesIn, buildRecordBatch } from '#protocol';
import { LogDirectory } from './log-directory.ts';
import { forgetLogStart, prependSegment } from './prepend-segments.ts';

const platform = nodePlatform({ log: silentLogger });
const batchAt = (baseOffset: bigint, leaderEpoch: number) =>
  buildRecordBatch({ baseOffset, leaderEpoch, timestamp: 1000, records: [{ value: Buffer.from('a') }, { value: Buffer.from('b') }] });

test.each([
  { local: [batchAt(10n, 3)], offsets: [2n, 4n, 6n, 8n, 10n] },
  { local: [], offsets: [2n, 4n, 6n, 8n] },
])(
  'a log with $local.length batches opens without a gap after each attempt to prepend a segment, even a failed attempt',
  async ({ local, offsets }) => {
    const path = mkdtempSync(join(tmpdir(), 'prepend-'));
    onTestFinished(() => rmSync(path, { recursive: true }));
    const closed = { dataDirectory: path, topic: 'old', partition: 0 };
    const directory = await LogDirectory.open({ platform, path });
    const created = await directory.createPartition('old', 0, 'AAAAAAAAAAAAAAAAAAAAAw');
    await created.truncateFullyAndStartAt(10n);
    for (const batch of local) created.appendAsFollower(batch);
    await directory.close();
    const prepend = async (startOffset: bigint, ...parts: (Buffer | Error)[]) => {
      async function* read() {
        for (const part of parts) yield Buffer.isBuffer(part) ? part : Promise.reject(part);
      }
      await prependSegment(platform.disk, [closed], { startOffset, endOffset: await forgetLogStart(platform.disk, closed) }, read());
    };
    const inspect = async () => {
      const reopened = await LogDirectory.open({ platform, path });
      const log = reopened.partition('old', 0)!;
      const { logStartOffset, logEndOffset } = log;
      const baseOffsets: bigint[] = [];
      for (let fetchOffset = logStartOffset; fetchOffset < logEndOffset; fetchOffset += 2n) {
        const { records } = await log.read({ fetchOffset, maxBytes: 1, upTo: logEndOffset });
        baseOffsets.push(batchesIn(records).next().value!.baseOffset);
      }
      const found = { logStartOffset, baseOffsets, firstEpoch: log.epochs.epochOf(logStartOffset), gap: reopened.findMissingOffsets(log) };
      await reopened.close();
      return found;
    };

    await expect(prepend(6n, batchAt(6n, 2), new Error('no bucket'))).rejects.toThrow('no bucket');
    expect(await inspect()).toMatchObject({ logStartOffset: 10n, gap: undefined });
    // Compaction has removed the offsets 8 and 9.
    await prepend(6n, batchAt(6n, 2));
    expect(await inspect()).toMatchObject({ logStartOffset: 6n, firstEpoch: 2, gap: undefined });
    await prepend(3n, batchAt(2n, 1));

    expect(await inspect()).toEqual({ logStartOffset: 2n, baseOffsets: offsets, firstEpoch: 1, gap: undefined });
  },
);
