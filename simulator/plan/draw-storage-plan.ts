import { SeededRandom } from '#platform';
import { drawFaults, FaultGenerator, type TimedFaultKind } from '../faults/draw-faults.ts';
import { drawOperatorFaults } from '../faults/draw-operator-faults.ts';
import type { Fault, FaultKind } from '../faults/fault.ts';
import { type AdminAction, brokerNames, type ClientKind, type Configuration, type Plan, type TopicPlan, type Workload } from './plan.ts';

const MiB = 1024 * 1024;

/** Faults that interrupt brokers, or make followers fall behind the log start offset. None of them may cost a record. */
export const backgroundFaultKinds: readonly TimedFaultKind[] = [
  'kill',
  'power-cut',
  'power-cut-during-fsync',
  'power-cut-during-fsync',
  'all-power',
  'clean-stop',
  'crash-loop',
  'pause',
  'isolate',
  'slow-disk',
];

/** No fault starts before this time, so that the logs first get some records. */
const firstFaultMs = 1500;

/**
 * Generates a random plan for the storage workload. Segments roll, expire and are compacted several times per second, while consumers and
 * followers read the oldest records from the disk. An operator changes the files of stopped brokers.
 */
export function drawStoragePlan(seed: number): Plan {
  const randomFor = (name: string) => new SeededRandom(seed).fork(`plan of storage ${name}`);
  const topologyRandom = randomFor('topology');
  const brokers = Array.from({ length: [1, 3, 3, 3, 4][topologyRandom.below(5)]! }, () => ({
    rack: null,
    startMs: topologyRandom.below(200),
  }));
  const names = brokerNames({ topology: { brokers } });
  const random = randomFor('faults');
  const faultMs = firstFaultMs + 5000 + random.below(4000);
  const kinds = backgroundFaultKinds.filter(() => random.chance(0.4));
  const forMs = faultMs - firstFaultMs;
  const faults = [
    ...(kinds.length === 0 ? [] : drawFaults({ random, names, kinds, forMs, meanGapMs: [1200, 3000][random.below(2)]! })),
    ...drawOperatorFaults(new FaultGenerator(randomFor('operator'), names), forMs),
  ];
  return {
    seed,
    topology: { brokers },
    configuration: drawConfiguration(new FaultGenerator(randomFor('configuration'), names)),
    workload: drawWorkload(randomFor('workload'), brokers.length, faults),
    faultMs,
    faults: faults.map((fault) => ({ ...fault, atMs: fault.atMs + firstFaultMs })).sort((a, b) => a.atMs - b.atMs),
    mayLose: false,
  };
}

function drawConfiguration(generator: FaultGenerator): Configuration {
  const options: Record<string, readonly number[]> = {
    'broker.session.timeout.ms': [1500],
    'broker.heartbeat.interval.ms': [300],
    'replica.lag.time.max.ms': [1500],
    // A broker reads ahead only after a read of at least 64 KiB that has filled half of its limit.
    'replica.fetch.max.bytes': [80_000, 120_000, MiB],
    'log.roll.ms': [200, 700, 1500],
    'log.index.interval.bytes': [1, 4096, 50_000],
    'log.journal.file.bytes': [0, 262_144, 4 * MiB, 4 * MiB],
    'log.journal.max.append.bytes': [1000, 12_288, 32_768, 4 * MiB],
    'log.retention.check.interval.ms': [50, 300],
    'log.segment.delete.delay.ms': [0, 100, 60_000],
    'log.cleaner.backoff.ms': [100, 500],
    'log.cleaner.min.cleanable.ratio': [0.01, 0.3],
    'metadata.log.max.record.bytes.between.snapshots': [3000, 20 * MiB],
  };
  return {
    properties: Object.fromEntries(Object.entries(options).map(([name, values]) => [name, String(generator.chooseOne(values))])),
    syncMs: generator.chooseOne([0.8, 0.8, 5]),
    readMs: generator.chooseOne([0.1, 5, 20]),
    // The tail cache gets 1/16 of the memory. With 16 MiB, it has room for reading 128 KiB ahead. With 1 MiB, almost all reads are cold.
    memoryBytes: generator.chooseOne([1, 16, 16]) * MiB,
  };
}

function drawWorkload(random: SeededRandom, brokers: number, faults: readonly Fault[]): Workload {
  const kinds: ClientKind[] = ['idempotent-bulk', 'log-start-reader'];
  // This producer keeps filling the journal while the fsync of a large append hangs. A restore cannot wait for its requests.
  const has = (wanted: FaultKind) => faults.some(({ kind }) => kind === wanted);
  if (has('power-cut-during-fsync') && !has('restore-cluster')) kinds.push('acks-0');
  kinds.push(...(['acks-all', 'log-start-reader', 'follower', 'looker'] as const).filter(() => random.chance(0.35)));
  const acts: AdminAction[] = ['delete-records', 'alter-retention', 'alter-cleanup-policy', 'elect-preferred'];
  if (brokers > 3) acts.push('reassign', 'reassign');
  return {
    kind: 'storage',
    topics: Array.from({ length: random.chance(0.25) ? 2 : 1 }, (_, index) => drawTopic(random, `topic-${index}`, brokers)),
    clients: kinds.map((kind, index) => ({ name: `${kind}-${index}`, kind })),
    acts: acts.filter(() => random.chance(0.7)),
  };
}

function drawTopic(random: SeededRandom, name: string, brokers: number): TopicPlan {
  const configs: Record<string, string> = { 'cleanup.policy': ['delete', 'delete', 'compact', 'compact,delete'][random.below(4)]! };
  if (random.chance(0.5)) configs['retention.bytes'] = String(100_000 + random.below(1_500_000));
  return { name, partitions: random.chance(0.4) ? 2 : 1, replicationFactor: Math.min(brokers, 3), configs };
}
