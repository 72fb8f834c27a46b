import { SeededRandom } from '#platform';
import { drawFaults, FaultGenerator, type TimedFaultKind } from '../faults/draw-faults.ts';
import { drawTriggeredFaults } from '../faults/draw-triggered-faults.ts';
import { type Fault, nameFaultKinds } from '../faults/fault.ts';
import {
  type AdminAction,
  type BrokerPlan,
  brokerNames,
  type ClientKind,
  type Configuration,
  type Operation,
  type Plan,
  type TopicPlan,
  type Workload,
} from './plan.ts';

/** None of these faults may cost an acknowledged record, not even with one replica, because all plans flush before they acknowledge. */
const faultKinds: readonly TimedFaultKind[] = [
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
  'slow-disk',
  'disk-stall',
  'full-disk',
  ...nameFaultKinds,
];
const hostCount = 7;
/** The racks of the hosts, in order. A dash is a host without a rack. */
const rackLayouts = ['-------', '-------', 'abcabca', 'abcabca', 'abababa', 'aabacab', 'aaabbcd', 'ab-a-ba'];
/** No operation or fault starts before this time, so that the topics first get some records. */
const warmUpMs = 1500;

/** Generates a random plan for the operations workload: an operator adds, retires and balances brokers, while clients write and read. */
export function drawOperationsPlan(seed: number): Plan {
  const randomFor = (name: string) => new SeededRandom(seed).fork(`plan of operations ${name}`);
  const brokers = drawBrokers(randomFor('topology'));
  const names = brokerNames({ topology: { brokers } });
  const generatorFor = (name: string) => new FaultGenerator(randomFor(name), names);
  const initialBrokers = brokers.filter(({ startMs }) => startMs !== null).length;
  const operations = drawOperations(generatorFor('operations'), initialBrokers);
  const faultMs = operations.at(-1)!.atMs + 2500;
  const faults = [...drawBackgroundFaults(randomFor('faults'), names, faultMs), ...drawControllerFaults(generatorFor('aimed'), operations)];
  return {
    seed,
    topology: { brokers },
    configuration: drawConfiguration(generatorFor('configuration')),
    workload: { ...drawWorkload(generatorFor('workload'), initialBrokers), operations },
    faultMs,
    faults: faults.sort((a, b) => a.atMs - b.atMs),
    mayLose: false,
  };
}

function drawBrokers(random: SeededRandom): BrokerPlan[] {
  const initialBrokers = [1, 2, 3, 3, 3, 4, 4, 5][random.below(8)]!;
  return [...rackLayouts[random.below(rackLayouts.length)]!].map((rack, index) => ({
    rack: rack === '-' ? null : rack,
    startMs: index < initialBrokers ? random.below(200) : null,
  }));
}

function drawOperations(generator: FaultGenerator, initialBrokers: number): Operation[] {
  const { random } = generator;
  const operations: Operation[] = [];
  let atMs = warmUpMs;
  // An estimate that keeps most steps possible.
  let brokers = initialBrokers;
  for (let left = generator.chooseNumber(5, 9); left > 0; left--) {
    const operation = drawOperation(generator, atMs, brokers);
    if ('throttledRate' in operation && random.chance(0.2)) {
      // A low throttle keeps the moves running until the cancel.
      operations.push({ ...operation, throttledRate: generator.chooseOne([-1, 2000, 2000]) });
      atMs += generator.chooseNumber(20, 1500);
      operations.push({ atMs, kind: 'cancel' });
    } else {
      operations.push(operation);
      if (operation.kind === 'add') brokers += operation.count;
      if (operation.kind === 'retire') {
        brokers -= operation.count;
        if (random.chance(0.4)) operations.push({ atMs: atMs + generator.chooseNumber(1500, 5000), kind: 'start-retired' });
      }
    }
    atMs += random.chance(0.25) ? generator.chooseNumber(20, 400) : generator.chooseNumber(1000, 3500);
  }
  return operations.sort((a, b) => a.atMs - b.atMs);
}

function drawOperation(generator: FaultGenerator, atMs: number, brokers: number): Operation {
  const { random } = generator;
  // The clients write about 10 KB per second. At the lowest rate, a new replica may not catch up until they stop.
  const throttledRate = generator.chooseOne([-1, 5000, 5000, 20_000, 100_000]);
  const draw = random.below(100);
  if (draw < 60) {
    if (brokers === 1 || random.below(hostCount - 1) >= brokers)
      return { atMs, kind: 'add', count: generator.chooseNumber(1, 2), reusesId: random.chance(0.6) };
    return {
      atMs,
      kind: 'retire',
      count: Math.min(brokers - 1, generator.chooseOne([1, 1, 1, 1, 2, 2, hostCount])),
      includesController: random.chance(0.4),
      isDead: random.chance(0.35),
      consents: random.chance(0.8),
      throttledRate,
    };
  }
  if (draw < 70) return { atMs, kind: 'balance', throttledRate };
  if (draw < 82) return { atMs, kind: 'set-replicas', replicationFactor: generator.chooseNumber(1, Math.min(brokers, 4)), throttledRate };
  if (draw < 89) return { atMs, kind: 'set-voters', voters: generator.chooseOne([3, 5, 5]) };
  if (draw < 93) return { atMs, kind: 'set-auto-balance', isEnabled: random.chance(0.8) };
  return { atMs, kind: 'create-internal-topic' };
}

function drawBackgroundFaults(random: SeededRandom, names: readonly string[], faultMs: number): Fault[] {
  const forMs = faultMs - warmUpMs;
  const kinds = faultKinds.filter((kind) => kind === 'kill' || kind === 'swap-addresses' || random.chance(0.4));
  const triggered = (['joiner-cut-off', 'former-fetches'] as const).filter(() => random.chance(0.5));
  return [
    ...drawFaults({ random, names, kinds, forMs, meanGapMs: [1200, 2500, 5000][random.below(3)]! }),
    ...drawTriggeredFaults({ random, names, kinds: triggered, victim: undefined, forMs }),
  ].map((fault) => ({ ...fault, atMs: fault.atMs + warmUpMs }));
}

/** Kills or isolates the controller shortly after some operations, while it works on them. */
function drawControllerFaults(generator: FaultGenerator, operations: readonly Operation[]): Fault[] {
  return operations
    .filter(() => generator.random.chance(0.2))
    .map((operation) => {
      const atMs = operation.atMs + generator.chooseNumber(0, generator.chooseOne([30, 1000]));
      const forMs = generator.chooseNumber(50, 3500);
      return generator.random.chance(0.7)
        ? { atMs, kind: 'kill', broker: 'controller', downMs: forMs }
        : { atMs, kind: 'isolate', broker: 'controller', forMs };
    });
}

function drawConfiguration(generator: FaultGenerator): Configuration {
  const options: Record<string, readonly number[]> = {
    'broker.session.timeout.ms': [1500, 3000],
    'broker.heartbeat.interval.ms': [400],
    'replica.lag.time.max.ms': [1500, 10_000],
    'offsets.topic.num.partitions': [2],
    // With small fetches, a throttled move needs many of them.
    'replica.fetch.max.bytes': [4000, 1024 * 1024],
    'metadata.log.max.record.bytes.between.snapshots': [3000, 20 * 1024 * 1024],
  };
  return {
    properties: Object.fromEntries(Object.entries(options).map(([name, values]) => [name, String(generator.chooseOne(values))])),
    syncMs: generator.chooseOne([0.8, 0.8, 5]),
  };
}

function drawWorkload(generator: FaultGenerator, initialBrokers: number): Workload {
  const { random } = generator;
  const others = ['acks-all', 'follower', 'looker', 'http-producer', 'embedded-producer', 'cli-producer'] as const;
  const kinds: ClientKind[] = ['idempotent', generator.chooseOne(others), 'acks-1'];
  const acts: AdminAction[] = random.chance(0.4) ? ['delete-topic', 'create-anew', 'create-anew', 'create-again'] : [];
  acts.push(...(['add-partitions', 'alter-min-isr', 'delete-records'] as const).filter(() => random.chance(0.2)));
  return {
    kind: 'operations',
    topics: Array.from({ length: generator.chooseNumber(1, 3) }, (_, index) => drawTopic(generator, `topic-${index}`, initialBrokers)),
    clients: kinds.map((kind, index) => ({ name: `${kind}-${index}`, kind })),
    acts,
  };
}

function drawTopic(generator: FaultGenerator, name: string, initialBrokers: number): TopicPlan {
  const replicationFactor = Math.min(initialBrokers, generator.chooseOne([1, 2, 2, 3, 3, 3]));
  const configs: Record<string, string> = generator.random.chance(0.2)
    ? { 'min.insync.replicas': String(generator.chooseNumber(1, replicationFactor)) }
    : {};
  return { name, partitions: generator.chooseNumber(1, 4), replicationFactor, configs };
}
