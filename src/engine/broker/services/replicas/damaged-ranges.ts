import { type Bucket, RangeReader } from '#bucket';
import type { Cluster } from '#client';
import { KafkaError } from '#protocol';
import { giveUpRange, readIntactBatches } from '#protocol/extensions/damaged-ranges.ts';
import type { CopySources, ReplicaManager } from '#replication';
import { handler } from '../../requests/handler.ts';

const readTimeoutMs = 5000;

const handleReadIntactBatches = handler(
  readIntactBatches,
  { versions: '0', access: 'broker', sender: ({ brokerId }) => brokerId },
  async (request, _context, { replicaManager }: { replicaManager: ReplicaManager }) => ({
    errorCode: 'NONE' as const,
    ...(await replicaManager.repairs.read(request)),
  }),
);

const handleGiveUpRange = handler(
  giveUpRange,
  { versions: '0', access: 'alter cluster', afterCatchUp: true },
  async (request, _context, { replicaManager }: { replicaManager: ReplicaManager }) => {
    await replicaManager.repairs.giveUp(request);
    return { errorCode: 'NONE' as const };
  },
);

export const damagedRangeHandlers = [handleReadIntactBatches, handleGiveUpRange];

/**
 * Creates the sources of intact batches for the repair of a damaged range. The sources are the other brokers (through ReadIntactBatches)
 * and the bucket.
 */
export function createCopySources(nodeId: number, cluster: () => Cluster, bucketOf: () => Bucket | undefined): CopySources {
  let reader: RangeReader | undefined;
  return {
    async readReplica(brokerId, wanted) {
      const options = { channel: readIntactBatches.name, timeoutMs: readTimeoutMs };
      const response = await cluster().send(brokerId, readIntactBatches, { ...wanted, brokerId: nodeId }, options);
      if (response.errorCode !== 'NONE') throw new KafkaError(response.errorCode, response.errorMessage ?? undefined);
      return response;
    },
    readBucket(wanted) {
      const bucket = bucketOf();
      reader ??= bucket && new RangeReader(bucket);
      return reader?.read(wanted) ?? [];
    },
  };
}
