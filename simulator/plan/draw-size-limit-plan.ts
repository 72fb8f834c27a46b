import { SeededRandom } from '#platform';
import { drawBackupPlan } from './draw-backup-plan.ts';
import type { ClientKind, Plan, Workload } from './plan.ts';

/** The broker config that limits all logs together. */
export const totalSizeConfig = 'log.retention.total.size';

/** The size of each disk in the size-limit workload. */
export const sizeLimitDiskBytes = 1024 ** 3;

/** Values of the limit. The internal logs alone take about as much as the lowest one, and a run writes more than the highest one. */
export const totalSizes = ['20KiB', '40KiB', '70KiB', '120KiB', '0.005%', '0.01%', '-1'];

/** The topics of the size-limit workload. */
export const sizeLimitTopics = {
  /** Transactions write to it too. */
  busy: 'busy',
  /** It is tiered if there is a bucket, and otherwise has cleanup.policy=compact,delete. */
  otherBusy: 'busy-too',
  quiet: 'quiet',
  compacted: 'table',
  /** It has retention.ms=-1. */
  permanent: 'permanent',
  /** The administrator sets its retention.ms to -1 and back. */
  changing: 'changing',
} as const;

/**
 * Generates a random plan for the size-limit workload. It is a plan of the backup workload with other topics and clients, with a limit for
 * each broker, and in half of the cases without the bucket. Only log.retention.total.size deletes segments.
 */
export function drawSizeLimitPlan(seed: number): Plan {
  const random = new SeededRandom(seed).fork('plan of size-limit');
  const hosts = [1, 3, 3, 4, 4][random.below(5)]!;
  const hasBucket = random.chance(0.5);
  const backup = drawBackupPlan(seed, hosts);
  const brokers = backup.topology.brokers.map((broker) => ({
    ...broker,
    properties: { [totalSizeConfig]: totalSizes[random.below(totalSizes.length)]! },
  }));
  const { bucket, ...configuration } = backup.configuration;
  return {
    ...backup,
    topology: { brokers },
    configuration: hasBucket ? backup.configuration : configuration,
    workload: drawWorkload(random, Math.min(hosts, 3), hasBucket),
    faults: backup.faults.filter(({ kind }) => hasBucket || !kind.includes('bucket')),
  };
}

function drawWorkload(random: SeededRandom, replicationFactor: number, hasBucket: boolean): Workload {
  const { busy, otherBusy, quiet, compacted, permanent, changing } = sizeLimitTopics;
  // Only segment.ms makes segments smaller than 256 KiB.
  const topic = (name: string, configs = {}, partitions = 1) => ({
    name,
    partitions,
    replicationFactor,
    configs: { 'segment.ms': '200', ...configs },
  });
  const others = [
    topic(otherBusy, hasBucket ? { 'remote.storage.enable': 'true' } : { 'cleanup.policy': 'compact,delete' }),
    topic(compacted, { 'cleanup.policy': 'compact' }),
    topic(permanent, { 'retention.ms': '-1' }),
    topic(changing),
  ].filter(() => random.chance(0.5));
  const kinds: ClientKind[] = ['keyed-producer', random.chance(0.6) ? 'transactional-v2' : 'transactional-v1', 'log-start-reader'];
  return {
    kind: 'size-limit',
    topics: [topic(busy, {}, 1 + random.below(2)), topic(quiet), ...others],
    clients: kinds.map((kind, index) => ({ name: `${kind}-${index}`, kind })),
    acts: [
      'alter-total-size',
      ...(['reassign', 'elect-preferred', 'alter-retention', 'alter-cleanup-policy'] as const).filter(() => random.chance(0.7)),
    ],
  };
}
