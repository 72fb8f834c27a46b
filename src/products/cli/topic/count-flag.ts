import { parseInteger } from '../addresses.ts';
import { UsageError } from '../cli-error.ts';

/** Largest values that the protocol allows. */
export const maxPartitionCount = 2 ** 31 - 1;
const maxReplicationFactor = 2 ** 15 - 1;

/** Parses the value of a flag such as --partitions. @throws UsageError if it is not an integer from 1 to `max` */
export function parseCountFlag(flag: string, text: string, max: number): number {
  const count = parseInteger(text);
  if (count === undefined || count < 1 || count > max) throw new UsageError(flag, text, `must be an integer from 1 to ${max}`);
  return count;
}

/** Parses `--replication-factor`. Returns undefined if the flag is not given. @throws UsageError */
export function parseReplicationFactor(text: string | undefined): number | undefined {
  return text === undefined ? undefined : parseCountFlag('--replication-factor', text, maxReplicationFactor);
}
