import { SeededRandom } from '#platform';
import { drawFaults, FaultGenerator, type TimedFaultKind } from '../faults/draw-faults.ts';
import { drawHintFaults } from '../faults/draw-operator-faults.ts';
import { brokerNames, type ClientKind, type ClientPlan, type Plan, type TopicPlan, type Topology, type Workload } from './plan.ts';

/** The topic to which copiers write the records that they have consumed. */
export const copiesTopic = 'copies';

/** With this retention, offsets of inactive groups expire when a clock jumps by half an hour. */
const shortRetention = { 'offsets.retention.minutes': '30', 'offsets.retention.check.interval.ms': '500' };

/**
 * Faults in the transactions and groups workloads. Faults that corrupt or replace disks are left to the records workload. Clock jumps are
 * added only to plans of the groups workload in which committed offsets expire. In the transactions workload, a clock jump could keep a
 * transaction open for an hour.
 */
const coordinatorFaultKinds: readonly TimedFaultKind[] = [
  'kill',
  'power-cut',
  'all-power',
  'clean-stop',
  'rolling-restart',
  'crash-loop',
  'pause',
  'cut',
  'isolate',
  'flap',
  'halves',
  'bad-links',
  'resets',
  'replay',
  'slow-disk',
  'disk-stall',
];

/** Broker properties with few coordinator partitions, and with timeouts that expire within a short run. */
export const coordinatorProperties = {
  'log.message.timestamp.after.max.ms': String(Number.MAX_SAFE_INTEGER),
  'offsets.topic.num.partitions': '2',
  'transaction.state.log.num.partitions': '2',
  'broker.session.timeout.ms': '1500',
  'broker.heartbeat.interval.ms': '300',
  'replica.lag.time.max.ms': '1500',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '400',
  'group.min.session.timeout.ms': '500',
  'group.initial.rebalance.delay.ms': '100',
  'group.consumer.min.session.timeout.ms': '2000',
  'group.consumer.min.heartbeat.interval.ms': '300',
  'group.consumer.session.timeout.ms': '2000',
  'group.consumer.heartbeat.interval.ms': '300',
};

/**
 * Broker properties with which the coordinators' logs are compacted continuously and tombstones are deleted early. This tests that
 * coordinators and followers can read logs with offset gaps.
 */
export const continuousCompaction = {
  'log.roll.ms': '300',
  'log.cleaner.backoff.ms': '100',
  'log.cleaner.min.cleanable.ratio': '0.01',
  'log.cleaner.delete.retention.ms': '500',
  'log.segment.delete.delay.ms': '100',
};

/** Markers and offset commits use the journal, and most batches of records skip it. Indexes get an entry for each batch. */
const smallJournalAppends = { 'log.journal.max.append.bytes': '150', 'log.index.interval.bytes': '1' };

/**
 * No fault starts before this time, so that the cluster can first start and create its topics. Only the records workload has faults during
 * startup.
 */
const firstFaultMs = 1000;

/**
 * Generates a random plan for the transactions, groups or queues workload. Runs are short and have three brokers, so that many seeds can run.
 */
export function drawCoordinatorPlan(seed: number, kind: 'transactions' | 'groups' | 'queues'): Plan {
  const randomFor = (name: string) => new SeededRandom(seed).fork(`plan of ${kind} ${name}`);
  const topology = drawTopology(randomFor('topology'));
  const configurationRandom = randomFor('configuration');
  const syncMs = [0.8, 0.8, 4, 15][configurationRandom.below(4)]!;
  const offsetsExpire = kind === 'groups' && configurationRandom.chance(0.25);
  const isCleaned = randomFor('compaction').chance(0.4);
  const configuration = {
    properties: {
      ...coordinatorProperties,
      ...(offsetsExpire ? shortRetention : {}),
      ...(randomFor('journal').chance(0.5) ? smallJournalAppends : {}),
      ...(isCleaned ? continuousCompaction : {}),
      ...(kind === 'queues' ? drawShareProperties(configurationRandom) : {}),
    },
    syncMs,
  };
  const draw = { groups: drawGroups, transactions: drawTransactions, queues: drawQueues }[kind];
  const workload = draw(randomFor('workload'));
  const random = randomFor('faults');
  const faultMs = firstFaultMs + 3000 + random.below(4000);
  const drawn = [
    ...coordinatorFaultKinds.filter(() => random.chance(0.4)),
    ...(offsetsExpire ? (['clock-jump', 'clock-jump'] as const) : []),
  ];
  const names = brokerNames({ topology });
  const forMs = faultMs - firstFaultMs;
  const timedFaults = drawFaults({
    random,
    names,
    kinds: drawn.length > 0 ? drawn : [coordinatorFaultKinds[random.below(coordinatorFaultKinds.length)]!],
    forMs,
    meanGapMs: [400, 900, 2000][random.below(3)]!,
  });
  // Only these workloads have transaction indexes, and coordinators that load their state from the logs.
  const hintRandom = randomFor('hints');
  const hintFaults = hintRandom.chance(0.25) ? drawHintFaults(new FaultGenerator(hintRandom, names), forMs) : [];
  const faults = [...timedFaults, ...hintFaults]
    .map((fault) => ({ ...fault, atMs: fault.atMs + firstFaultMs }))
    .sort((a, b) => a.atMs - b.atMs);
  return { seed, topology, configuration, workload, faultMs, faults, mayLose: false };
}

function drawTopology(random: SeededRandom): Topology {
  return { brokers: Array.from({ length: 3 }, () => ({ rack: null, startMs: random.below(200) })) };
}

/** Broker properties of share groups, with short locks and few records per snapshot, so that everything happens within a short run. */
function drawShareProperties(random: SeededRandom): Record<string, string> {
  return {
    'share.coordinator.state.topic.num.partitions': '2',
    'share.coordinator.snapshot.update.records.per.snapshot': '7',
    'share.coordinator.state.topic.prune.interval.ms': '400',
    'share.coordinator.cold.partition.snapshot.interval.ms': '1000',
    'group.share.min.record.lock.duration.ms': '1000',
    'group.share.record.lock.duration.ms': '1000',
    'group.share.min.partition.max.record.locks': '10',
    'group.share.partition.max.record.locks': random.chance(0.5) ? '20' : '2000',
    'group.share.delivery.count.limit': String(2 + random.below(5)),
    'group.share.min.session.timeout.ms': '2000',
    'group.share.session.timeout.ms': '2000',
    'group.share.min.heartbeat.interval.ms': '300',
    'group.share.heartbeat.interval.ms': '300',
  };
}

function topicPlan(name: string, partitions: number): TopicPlan {
  return { name, partitions, replicationFactor: 3, configs: {} };
}

/**
 * Chooses random clients for the transactions workload: at least one transactional producer, one consumer, and sometimes copiers and
 * administrators.
 */
function drawTransactions(random: SeededRandom): Workload {
  const clients: ClientPlan[] = [];
  const add = (kind: ClientKind, more: Partial<ClientPlan> = {}) => clients.push({ name: `${kind}-${clients.length}`, kind, ...more });
  add(random.chance(0.65) ? 'transactional-v2' : 'transactional-v1');
  if (random.chance(0.4)) add(random.chance(0.65) ? 'transactional-v2' : 'transactional-v1');
  if (random.chance(0.4)) add('idempotent');
  if (random.chance(0.6)) {
    const copier = random.chance(0.65) ? 'copier-v2' : 'copier-v1';
    const protocol = ([undefined, 'range', 'cooperative-sticky', 'consumer', 'consumer'] as const)[random.below(5)];
    const more = protocol === undefined ? {} : { protocol };
    add(copier, more);
    if (random.chance(0.6)) add(copier, more);
  }
  if (random.chance(0.5)) add('usurper', { of: clients[random.below(clients.length)]!.name });
  add('committed-reader');
  if (random.chance(0.3)) add('uncommitted-reader');
  if (random.chance(0.3)) add('transaction-admin');
  const partitions = 1 + random.below(2);
  const topics = [topicPlan('first', partitions), topicPlan('second', 1 + random.below(2)), topicPlan(copiesTopic, partitions)];
  const isCopied = clients.some(({ kind }) => kind.startsWith('copier'));
  return { kind: 'transactions', topics: isCopied ? topics : topics.slice(0, 2), clients, acts: [] };
}

/** The combinations of group members, by protocol, that a consumer group may have. */
const groupKinds: readonly (readonly ClientKind[])[] = [
  ['eager-member'],
  ['cooperative-member'],
  ['consumer-member'],
  ['consumer-member'],
  ['consumer-member', 'cooperative-member'],
  ['eager-member', 'consumer-member'],
];

/** Chooses random clients for the groups workload: one or two groups with two to four members, and a producer. */
function drawGroups(random: SeededRandom): Workload {
  const clients: ClientPlan[] = [{ name: 'idempotent-0', kind: 'idempotent' }];
  for (let number = 0; number < 1 + random.below(2); number++) {
    const members = groupKinds[random.below(groupKinds.length)]!;
    const chanceOfStatic = [0, 0, 0.5, 1][random.below(4)]!;
    for (let count = 2 + random.below(3); count > 0; count--) {
      const kind = members[count % members.length]!;
      clients.push({ name: `${kind}-${clients.length}`, kind, group: `group-${number}`, isStatic: random.chance(chanceOfStatic) });
    }
  }
  if (random.chance(0.5)) clients.push({ name: `group-admin-${clients.length}`, kind: 'group-admin' });
  const topics = [topicPlan('first', 2 + random.below(3)), topicPlan('second', 1 + random.below(2))];
  return { kind: 'groups', topics: topics.slice(0, 1 + random.below(2)), clients, acts: [] };
}

/** The dead-letter topic of all share groups in a run. Without it, records that fail are only archived. */
export const deadLetterTopic = 'dlq.failed';

/** Chooses random clients for the queues workload: one or two share groups with two to five members, and a producer. */
function drawQueues(random: SeededRandom): Workload {
  const clients: ClientPlan[] = [{ name: 'idempotent-0', kind: 'idempotent' }];
  for (let number = 0; number < 1 + random.below(2); number++)
    for (let count = 2 + random.below(4); count > 0; count--)
      clients.push({ name: `share-member-${clients.length}`, kind: 'share-member', group: `queue-${number}` });
  const deadLetters = { ...topicPlan(deadLetterTopic, 2), configs: { 'errors.deadletterqueue.group.enable': 'true' } };
  const topics = [topicPlan('first', 1 + random.below(3)), ...(random.chance(0.5) ? [topicPlan('second', 1)] : [])];
  return { kind: 'queues', topics: [...topics, ...(random.chance(0.5) ? [deadLetters] : [])], clients, acts: [] };
}
