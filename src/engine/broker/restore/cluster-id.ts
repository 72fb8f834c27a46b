/**
 * The id of a restored cluster. Brokers on separate servers are restored one by one, but need identical metadata logs. So the id encodes
 * the inputs that could differ between restores, such as the random seed. Later restores read these inputs from the id. The id also
 * contains a fingerprint of the restored metadata.
 */
import { createHash } from 'node:crypto';
import { type Random, SeededRandom } from '#platform';
import { RestoreError } from './restore-error.ts';

const seedBytes = 6;
const sequenceBytes = 5;
const fingerprintBytes = 5;

/** The inputs of a restore that can differ between two runs with the same options. */
export interface ClusterOrigin {
  readonly seed: Buffer;
  /** Sequence number of the newest catalog entry in the bucket when the restore began. */
  readonly headSequence: number;
}

export function newOrigin(random: Random, headSequence: number): ClusterOrigin {
  const seed = Buffer.from(random.bytes(seedBytes));
  // Clear the top bit, because a command line would parse an id with a leading '-' as an option.
  seed[0]! &= 0x7f;
  return { seed, headSequence };
}

/** Returns a random generator that gives the same numbers on all servers. */
export function randomOf({ seed }: ClusterOrigin): Random {
  return new SeededRandom(seed.toString('hex'));
}

export function clusterIdOf({ seed, headSequence }: ClusterOrigin, pointSequence: number, records: readonly Buffer[]): string {
  const sequence = Buffer.alloc(sequenceBytes);
  sequence.writeUIntBE(headSequence, 0, sequenceBytes);
  const hash = createHash('sha256').update(String(pointSequence));
  for (const record of records) hash.update(record);
  return Buffer.concat([seed, sequence, hash.digest().subarray(0, fingerprintBytes)]).toString('base64url');
}

/** Decodes the restore inputs from a cluster id. @throws RestoreError if the id cannot come from a restore of this bucket */
export function originOf(clusterId: string, currentHead: number): ClusterOrigin {
  const bytes = Buffer.from(clusterId, 'base64url');
  const headSequence = bytes.length === seedBytes + sequenceBytes + fingerprintBytes ? bytes.readUIntBE(seedBytes, sequenceBytes) : 0;
  if (headSequence < 1 || headSequence > currentHead)
    throw new RestoreError(
      `no restore from this bucket has created the cluster id ${clusterId}. Use the command that the first restore printed`,
    );
  return { seed: bytes.subarray(0, seedBytes), headSequence };
}
