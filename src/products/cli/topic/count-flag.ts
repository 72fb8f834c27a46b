import { parseIntegerFlag } from '../integer-flag.ts';

/** Largest values that the protocol allows. */
export const maxPartitionCount = 2 ** 31 - 1;
const maxReplicationFactor = 2 ** 15 - 1;

/** Parses `--replication-factor`. Returns undefined if the flag is not given. @throws UsageError */
export function parseReplicationFactor(text: string | undefined): number | undefined {
  return parseIntegerFlag('--replication-factor', text, 1, maxReplicationFactor);
}
