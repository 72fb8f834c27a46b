import type { Random } from '#platform';
import type { ChaosCluster } from './cluster.ts';
import type { LinkCondition } from './links.ts';
import { type FaultKind, shuffle } from './plan.ts';

/** The cluster in which a fault happens, and functions that find the partition leader or the controller as its target. */
export interface FaultContext {
  readonly cluster: ChaosCluster;
  readonly partitions: number;
  /** Asks any broker for the leader of a partition. Undefined if no broker responds in time. */
  leaderOf(partition: number): Promise<number | undefined>;
  controller(): Promise<number | undefined>;
}

/** A fault in progress. */
export interface RunningFault {
  /** A description for the history and the progress output. */
  readonly what: string;
  end(): Promise<void>;
}

/** Rolling restarts wait at most this long until a broker has stopped, and again until the restarted broker is ready. */
const restartTimeoutMs = 20_000;

/** The function that starts a fault, by kind of fault. */
export const startFaultByKind: Record<FaultKind, (context: FaultContext, random: Random) => Promise<RunningFault>> = {
  async 'kill one'(context, random) {
    const { id, role } = await chooseBroker(context, random);
    return killBrokers(context, [id], role);
  },
  async 'kill some'(context, random) {
    const ids = shuffle(context.cluster.ids, random);
    return killBrokers(context, ids.slice(0, 1 + random.below(ids.length - 1)), '');
  },
  'kill all': (context) => killBrokers(context, context.cluster.ids, ''),
  async pause(context, random) {
    const { id, role } = await chooseBroker(context, random);
    const second = random.below(4) === 0 ? shuffle(context.cluster.ids, random)[0]! : id;
    const ids = [...new Set([id, second])];
    for (const each of ids) context.cluster.pause(each);
    return {
      what: `pause ${ids.join(' and ')}${role}`,
      async end() {
        for (const each of ids) context.cluster.resume(each);
      },
    };
  },
  async split({ cluster }, random) {
    const ids = shuffle(cluster.ids, random);
    const half = ids.splice(0, 1 + random.below(ids.length - 1));
    const what = `cut between ${half.join(', ')} and ${ids.join(', ')}`;
    return changeLinks(cluster, what, [...linksBetween(half, ids), ...linksBetween(ids, half)], { isCut: true });
  },
  async isolate(context, random) {
    const { id, role } = await chooseBroker(context, random);
    const others = context.cluster.ids.filter((other) => other !== id);
    return changeLinks(context.cluster, `isolate ${id}${role}`, [...linksBetween([id], others), ...linksBetween(others, [id])], {
      isCut: true,
    });
  },
  async 'one-way cut'(context, random) {
    const { id, role } = await chooseBroker(context, random);
    const others = shuffle(
      context.cluster.ids.filter((other) => other !== id),
      random,
    ).slice(0, 1 + random.below(context.cluster.ids.length - 1));
    const isOutgoing = random.below(2) === 0;
    const what = isOutgoing
      ? `drop all traffic from ${id}${role} to ${others.join(', ')}`
      : `drop all traffic to ${id}${role} from ${others.join(', ')}`;
    return changeLinks(context.cluster, what, isOutgoing ? linksBetween([id], others) : linksBetween(others, [id]), { isCut: true });
  },
  async bridge({ cluster }, random) {
    const [middle, ...rest] = shuffle(cluster.ids, random);
    const one = rest.slice(0, Math.floor(rest.length / 2));
    const other = rest.slice(one.length);
    const what = `cut between ${one.join(', ')} and ${other.join(', ')}, bridged by ${middle}`;
    return changeLinks(cluster, what, [...linksBetween(one, other), ...linksBetween(other, one)], { isCut: true });
  },
  async 'slow links'({ cluster }, random) {
    const delayMs = 20 + random.below(500);
    const pairs = linksBetween(cluster.ids, cluster.ids).filter(() => random.below(2) === 0);
    return changeLinks(cluster, `delay of ${delayMs} ms on ${formatLinks(pairs)}`, pairs, { delayMs });
  },
  async 'narrow links'({ cluster }, random) {
    const bytesPerSecond = 10_000 * (1 + random.below(20));
    const pairs = linksBetween(cluster.ids, cluster.ids).filter(() => random.below(2) === 0);
    return changeLinks(cluster, `limit of ${bytesPerSecond / 1000} kB/s on ${formatLinks(pairs)}`, pairs, { bytesPerSecond });
  },
  async 'reset links'({ cluster }, random) {
    const seed = random.fork('which');
    const resetSome = () => {
      for (const [a, b] of linksBetween(cluster.ids, cluster.ids)) if (seed.below(3) === 0) cluster.links.reset(a, b);
    };
    resetSome();
    const timer = setInterval(resetSome, 300 + random.below(1000));
    return {
      what: 'reset connections repeatedly',
      async end() {
        clearInterval(timer);
      },
    };
  },
  async 'rolling restart'({ cluster }, random) {
    const ids = shuffle(cluster.ids, random);
    const done = (async () => {
      for (const id of ids) {
        const isLate = await Promise.race([cluster.kill(id, 'SIGTERM').then(() => false), waitMs(restartTimeoutMs).then(() => true)]);
        if (isLate) await cluster.kill(id);
        await cluster.start(id);
        await cluster.waitUntilReady([id], restartTimeoutMs).catch(() => {}); // Ignore a timeout: another fault may block the broker.
      }
    })();
    return { what: `rolling restart of ${ids.join(', ')}`, end: () => done };
  },
  async 'full disk'({ cluster }, random) {
    const { broker, disk } = cluster.smallDisk!;
    disk.fill(random.below(200_000));
    return {
      what: `fill the disk of ${broker}`,
      async end() {
        disk.empty();
      },
    };
  },
};

async function killBrokers({ cluster }: FaultContext, ids: readonly number[], role: string): Promise<RunningFault> {
  await Promise.all(ids.map((id) => cluster.kill(id)));
  return {
    what: `kill ${ids.join(', ')}${role}`,
    async end() {
      for (const id of ids) await cluster.start(id);
    },
  };
}

/** Chooses the target of a fault: a random broker, the leader of a random partition, or the controller. */
async function chooseBroker(
  { cluster, partitions, leaderOf, controller }: FaultContext,
  random: Random,
): Promise<{ id: number; role: string }> {
  const anyone = cluster.ids[random.below(cluster.ids.length)]!;
  const partition = random.below(partitions);
  switch (random.below(3)) {
    case 0: {
      const leader = await leaderOf(partition);
      return leader === undefined ? { id: anyone, role: '' } : { id: leader, role: ` (leader of partition ${partition})` };
    }
    case 1: {
      const id = await controller();
      return id === undefined ? { id: anyone, role: '' } : { id, role: ' (controller)' };
    }
    default:
      return { id: anyone, role: '' };
  }
}

function changeLinks({ links }: ChaosCluster, what: string, pairs: readonly [number, number][], condition: LinkCondition): RunningFault {
  for (const [from, to] of pairs) links.set(from, to, condition);
  return {
    what,
    async end() {
      for (const [from, to] of pairs) links.set(from, to, {});
    },
  };
}

/** Returns all links from the first group of brokers to the second group. */
function linksBetween(these: readonly number[], those: readonly number[]): [number, number][] {
  return these.flatMap((from) => those.filter((to) => to !== from).map((to): [number, number] => [from, to]));
}

function formatLinks(pairs: readonly [number, number][]): string {
  return pairs.map(([from, to]) => `${from}>${to}`).join(' ');
}

function waitMs(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
