import { applyDescription, type Description, mergeDescriptions } from '#init';
import { SystemRandom } from '#platform';
import type { DirectCluster } from '../../brokers/direct-cluster.ts';
import { toOptionError } from '../../options/read-set-up.ts';
import { waitUntil } from '../waits/wait-until.ts';

/**
 * Creates everything in a cluster description that does not exist in the cluster yet. Resolves when all reachable brokers have applied all
 * metadata changes so far.
 * @throws OptionError, KafkaError
 */
export async function applySetUp(
  cluster: DirectCluster,
  description: Partial<Description>,
  { warn = () => {}, emptied }: { warn?: (message: string) => void; emptied?: ReadonlySet<string> } = {},
): Promise<void> {
  await untilSameMetadata(cluster);
  const access = { random: new SystemRandom(), image: () => cluster.image, undoesRemovals: true };
  const registry = () => cluster.anyReachableBroker().broker!.schemas.registryOfRecords();
  try {
    await applyDescription(cluster, mergeDescriptions(description), { ...access, registry, warn, emptied });
  } catch (error) {
    throw toOptionError(error);
  }
  await untilSameMetadata(cluster);
}

/** Waits until all reachable brokers have caught up with the broker that has the newest metadata. */
export async function untilSameMetadata(cluster: DirectCluster): Promise<void> {
  const offsets = cluster.reachableBrokers.map((broker) => broker.cluster!.metadata.offset);
  await waitUntil(cluster.clock, 'the same metadata on all brokers', () => {
    const late = cluster.reachableBrokers.find((broker) => offsets.some((offset) => broker.cluster!.metadata.offset < offset));
    return late === undefined ? { found: true } : `broker ${late.id} is behind`;
  });
}
