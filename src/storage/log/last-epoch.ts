import { CorruptLogError } from '../format/errors.ts';
import { segmentFileName } from '../format/file-names.ts';
import type { PartitionLog } from './partition-log.ts';

/**
 * Checks that the last leader epoch in a log is not above the partition's current leader epoch. A higher epoch means that the last batch is
 * corrupt (S3). No other check detects this corruption, because the CRC of a batch does not cover its leader epoch.
 * @throws CorruptLogError
 */
export function assertLastEpochAtMost(log: PartitionLog, leaderEpoch: number): void {
  const { lastEpoch = -1 } = log;
  if (lastEpoch <= leaderEpoch) return;
  const path = `${log.directory}/${segmentFileName(log.segmentOffsets.at(-1)!, '.log')}`;
  const fault = `its last records have leader epoch ${lastEpoch}, but the current leader epoch is ${leaderEpoch}`;
  const error = new CorruptLogError(path, `${path} is corrupt: ${fault}`);
  log.markCorrupt(error);
  throw error;
}
