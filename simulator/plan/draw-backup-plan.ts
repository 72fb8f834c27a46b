import { SeededRandom } from '#platform';
import { drawBucketFaults } from '../faults/bucket-faults.ts';
import { drawFaults, FaultGenerator, type TimedFaultKind } from '../faults/draw-faults.ts';
import type { Fault } from '../faults/fault.ts';
import { continuousCompaction, coordinatorProperties } from './draw-coordinator-plan.ts';
import { brokerNames, type ClientKind, type Configuration, type Plan, type Workload } from './plan.ts';

/** The topics of the backup workload. Copiers copy each topic of `chain` to the next one. */
export const backupTopics = {
  chain: ['input', 'copies', 'copies-of-copies'],
  /** Transactions write to this topic and to the input. */
  ledger: 'ledger',
  compacted: 'table',
  expiring: 'expiring',
  tiered: 'archive',
  /** It is deleted and created again. */
  temporary: 'temporary',
} as const;

const faultKinds: readonly TimedFaultKind[] = [
  'kill',
  'power-cut',
  'all-power',
  'clean-stop',
  'pause',
  'cut',
  'isolate',
  'halves',
  'bad-links',
  'resets',
  'slow-disk',
];
const firstFaultMs = 700;

/**
 * Generates a random plan for the backup workload. With its limits, the bucket merges, expires and deletes objects every second.
 * @param size the number of brokers. Default: 1 or 3
 */
export function drawBackupPlan(seed: number, size?: number): Plan {
  const randomFor = (name: string) => new SeededRandom(seed).fork(`plan of backup ${name}`);
  const topologyRandom = randomFor('topology');
  const brokers = Array.from({ length: size ?? (topologyRandom.chance(0.45) ? 1 : 3) }, () => ({
    rack: null,
    startMs: topologyRandom.below(100),
  }));
  const names = brokerNames({ topology: { brokers } });
  const random = randomFor('faults');
  const forMs = 2000 + random.below(2000);
  const kinds = ['kill' as const, ...faultKinds.filter(() => random.chance(0.4))];
  const faults = [
    ...drawFaults({ random, names, kinds, forMs, meanGapMs: [400, 900, 2000][random.below(3)]! }).map((fault) => adapt(fault, random)),
    ...drawBucketFaults(new FaultGenerator(randomFor('bucket faults'), names), forMs),
  ];
  return {
    seed,
    topology: { brokers },
    configuration: drawConfiguration(new FaultGenerator(randomFor('configuration'), names)),
    workload: drawWorkload(randomFor('workload'), brokers.length),
    faultMs: firstFaultMs + forMs,
    faults: faults.map((fault) => ({ ...fault, atMs: fault.atMs + firstFaultMs })).sort((a, b) => a.atMs - b.atMs),
    mayLose: false,
  };
}

/** Shortens a fault for a short run. Half of the faults hit the controller, because it runs the uploader. */
function adapt(fault: Fault, random: SeededRandom): Fault {
  if (fault.kind === 'all-power') return { ...fault, downMs: fault.downMs.map((ms) => ms >> 2) };
  return {
    ...fault,
    ...('broker' in fault && random.chance(0.5) && { broker: 'controller' }),
    ...('downMs' in fault && { downMs: Number(fault.downMs) >> 2 }),
    ...('forMs' in fault && { forMs: fault.forMs >> 1 }),
  } as Fault;
}

function drawConfiguration(generator: FaultGenerator): Configuration {
  const choose = (...values: number[]) => generator.chooseOne(values);
  return {
    properties: {
      ...coordinatorProperties,
      ...continuousCompaction,
      'offsets.topic.num.partitions': '1',
      'transaction.state.log.num.partitions': '1',
      'log.roll.ms': String(choose(500, 1000)),
      'log.cleaner.backoff.ms': '250',
      'log.cleaner.delete.retention.ms': String(choose(0, 300)),
      'log.retention.check.interval.ms': '300',
      'bucket.upload.interval.ms': String(choose(150, 250, 400)),
      'bucket.idle.interval.ms': '500',
      'bucket.shutdown.timeout.ms': '1000',
      'remote.log.manager.task.interval.ms': '500',
      'bucket.retention.ms': String(choose(1000, 1000, 2500)),
    },
    syncMs: choose(0.8, 0.8, 4, 15),
    bucket: {
      meanDelayMs: choose(1, 3, 10),
      isEncrypted: generator.random.chance(0.2),
      limits: {
        extentBytes: choose(500, 4000),
        smallExtentBytes: choose(300, 2000),
        mergedExtents: choose(2, 4),
        packBytes: choose(1500, 20_000),
        entryBytes: choose(500, 3000, 100_000),
        compactionSlackBytes: choose(0, 1000),
        entriesPerCatalog: choose(2, 6),
        mergeIntervalMs: choose(300, 1000),
        sweepIntervalMs: choose(100, 700),
      },
    },
  };
}

function drawWorkload(random: SeededRandom, replicationFactor: number): Workload {
  const { chain, ledger, compacted, expiring, tiered, temporary } = backupTopics;
  const topic = (name: string, partitions = 1, configs = {}) => ({ name, partitions, replicationFactor, configs });
  const partitions = random.chance(0.25) ? 2 : 1;
  // Only the segments of compacted and expiring topics need to roll. Rolling takes much of the time of a run.
  const oneSegment = { 'segment.ms': '3600000' };
  const copied = chain.slice(0, random.chance(0.3) ? 3 : 2).map((name) => topic(name, partitions, oneSegment));
  const others = [
    topic(ledger, 1, oneSegment),
    topic(compacted, 1, { 'cleanup.policy': 'compact' }),
    topic(expiring, 1, { 'retention.ms': '200' }),
    topic(tiered, 1, {
      'remote.storage.enable': 'true',
      'local.retention.bytes': '1',
      'segment.ms': '200',
      'retention.ms': random.chance(0.5) ? '-1' : '3000',
    }),
    topic(temporary, 1, oneSegment),
  ].filter(() => random.chance(0.6));
  const kinds: ClientKind[] = [
    random.chance(0.6) ? 'transactional-v2' : 'transactional-v1',
    random.chance(0.6) ? 'copier-v2' : 'copier-v1',
    'keyed-producer',
    'log-start-reader',
    ...(random.chance(0.5) ? (['restorer'] as const) : []),
  ];
  return {
    kind: 'backup',
    topics: [...copied, ...others],
    clients: kinds.map((kind, index) => ({ name: `${kind}-${index}`, kind })),
    endsWithRestore: random.chance(0.15),
    acts: (['delete-records', 'create-again'] as const).filter(() => random.chance(0.7)),
  };
}
