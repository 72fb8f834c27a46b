import { SeededRandom } from '#platform';
import { FaultGenerator } from '../faults/draw-faults.ts';
import type { Chore, ClientKind, Plan } from './plan.ts';

/** The number of partitions at the end of a run. Most plans are small, because the cost of a run grows with this number. */
const partitionCounts = [20, 20, 40, 40, 40, 60, 60, 100, 100, 100, 200, 200, 300, 400, 1000];
const initialBrokers = 3;

/** Generates a random plan for the small-servers workload: ordinary work on slow hosts, with default settings. Only disks pause. */
export function drawSmallServersPlan(seed: number): Plan {
  const generatorFor = (name: string) => new FaultGenerator(new SeededRandom(seed).fork(`plan of small servers ${name}`), []);
  const hosts = generatorFor('hosts');
  const spareHosts = hosts.chooseOne([0, 0, 0, 0, 1, 2]);
  const clients = generatorFor('clients');
  const kinds: ClientKind[] = ['acks-1', clients.chooseOne(['acks-all', 'idempotent'])];
  return {
    seed,
    // The virus scanner of a simulated Windows would be a fault: during pauses, it keeps a file busy for more than a second.
    disk: 'linux',
    topology: {
      brokers: Array.from({ length: initialBrokers + spareHosts }, (_, index) => ({
        rack: null,
        startMs: index < initialBrokers ? hosts.random.below(200) : null,
      })),
    },
    configuration: {
      properties: {},
      syncMs: 0.8,
      smallServer: { syncMs: hosts.chooseOne([5, 10, 20, 40, 60]), maxPauseMs: hosts.chooseOne([20, 80, 200]) },
    },
    workload: {
      kind: 'small-servers',
      topics: [{ name: 'quiet', partitions: 1, replicationFactor: 3, configs: {} }],
      clients: kinds.map((kind, index) => ({ name: `${kind}-${index}`, kind })),
      acts: [],
      chores: addDiskPauses(generatorFor('disk pauses'), drawChores(generatorFor('chores'), spareHosts)),
    },
    faultMs: 0,
    faults: [],
    mayLose: false,
  };
}

/** A quarter of the plans has no pause, because the checks of a healthy cluster (L9) end with the first one. */
function addDiskPauses(generator: FaultGenerator, chores: readonly Chore[]): Chore[] {
  const { random } = generator;
  const result = [...chores];
  for (let count = random.below(4); count > 0; count--) {
    const pause = { disks: generator.chooseOne([1, 2, 'all'] as const), first: random.below(5), forMs: 1000 + random.below(19_001) };
    const afterMs = random.below(generator.chooseOne([300, 3000, 15_000]));
    result.splice(random.below(result.length + 1), 0, { kind: 'pause-disks', afterMs, ...pause });
  }
  return result;
}

function drawChores(generator: FaultGenerator, spareHosts: number): Chore[] {
  const { random } = generator;
  const total = generator.chooseOne(partitionCounts);
  const topic = 'topic-0';
  const growth = generator.chooseOne(['none', 'add-partitions', 'create-topic'] as const);
  const partitions = growth === 'none' ? total : total / 2;
  const replicationFactor = generator.chooseOne([1, 2, 3, 3, 3]);
  const steps: Chore[][] = Array.from({ length: spareHosts }, () => [{ kind: 'add-broker' }]);
  if (growth === 'add-partitions') steps.push([{ kind: growth, topic, total }]);
  if (growth === 'create-topic') steps.push([{ kind: growth, topic: { name: 'topic-1', partitions, replicationFactor: 3, configs: {} } }]);
  if (random.chance(0.5)) steps.push([{ kind: 'replay', topic }]);
  if (random.chance(0.35))
    steps.push([{ kind: 'rolling-restart' }, random.chance(0.5) ? { kind: 'balance' } : { kind: 'elect-preferred', topic }]);
  if (replicationFactor < 3) steps.push([{ kind: 'set-replicas', topic, replicationFactor: 3 }]);
  const chores: Chore[] = [{ kind: 'create-topic', topic: { name: topic, partitions, replicationFactor, configs: {} } }];
  while (steps.length > 0) chores.push(...steps.splice(random.below(steps.length), 1)[0]!);
  return chores;
}
