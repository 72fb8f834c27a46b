import { randomBytes } from 'node:crypto';
import { RemoteCluster } from '#client';
import { NodeClock } from '#platform';
import { firstAddressOf, newClient, type TlsListener } from '../benchmarked-clusters.ts';
import { createTopic } from '../topics.ts';
import { runLoad, type Session } from './generator.ts';
import { consumerSession, type LedPartitions, memberSession, type ProducerShape, producerSession } from './sessions.ts';

export const partitionCount = 12;
const backlogMb = 500;

interface Load {
  readonly summary: string;
  readonly partitions?: number;
  sessions(cluster: RemoteCluster, leaders: readonly LedPartitions[], scale: number): Promise<Session[]>;
}

const small = { inFlight: 1, batches: 1, records: 1 };
const large = { inFlight: 5, batches: 3, records: 150 };

/** The loads, by their name in `npm run benchmark load -- NAME`. */
export const loads = {
  small: { summary: '50 connections per broker, each with 1 request in flight: 1 record of 100 B', sessions: producers(50, small) },
  idempotent: { summary: 'like `small`, with 50 idempotent producers', sessions: producers(50, { ...small, isIdempotent: true }) },
  acks1: {
    summary: '16 connections per broker, each with 1 request in flight: 1 record of 100 B, with `acks=1`',
    sessions: producers(16, { ...small, acks: 1 }),
  },
  large: {
    summary: '4 connections per broker, each with 5 requests in flight: 3 batches of 150 records of 100 B',
    sessions: producers(4, large),
  },
  tls: { summary: 'like `small`, over TLS, with one broker', sessions: producers(50, small) },
  lz4: {
    summary: 'like large requests, with 1 batch of 60 JSON records of 1 kB',
    sessions: producers(4, { ...large, batches: 1, records: 60, jsonBytes: 1000, compression: 'lz4' }),
  },
  partitions: {
    summary: 'like large requests, with 50 batches of 1 record of 1 kB',
    partitions: 1000,
    sessions: producers(4, { ...large, batches: 50, records: 1, jsonBytes: 1000 }),
  },
  single: { summary: '1 connection per broker, with 1 request in flight: 1 record of 100 B', sessions: producers(1, small) },
  tail: { summary: '1,000 consumers, each at the tail of one partition; the topic gets 100 records/s', sessions: tailConsumers },
  backlog: { summary: `one consumer per partition reads the older half of ${backlogMb} MB, 1 MiB per fetch`, sessions: backlogConsumers },
  commit: { summary: '50 groups, each with 1 offset commit in flight', sessions: members('commits') },
  heartbeat: { summary: '50 groups, each with 1 heartbeat in flight', sessions: members('heartbeats') },
} as const satisfies Readonly<Record<string, Load>>;

export type LoadName = keyof typeof loads;

export interface TopicOptions {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly configs?: Readonly<Record<string, string>>;
}

/** Creates a topic with a new name. @returns the name */
export async function createLoadTopic(bootstrap: string, options: TopicOptions = {}): Promise<string> {
  const name = `load-${randomBytes(4).toString('hex')}`;
  await createTopic({ name: bootstrap, bootstrap }, { name, partitions: partitionCount, ...options });
  return name;
}

/**
 * Creates a new topic, and the sessions of a load for that topic.
 * @param options.scale multiplies the backlog, and the partitions of a load that has many
 */
export async function prepareLoad(
  name: LoadName,
  bootstrap: string,
  { scale = 1, ...options }: TopicOptions & { readonly scale?: number } = {},
  tls?: TlsListener,
): Promise<Session[]> {
  const load: Load = loads[name];
  const partitions = load.partitions === undefined ? partitionCount : Math.ceil(load.partitions * scale);
  const sessions = await prepareSessions(name, bootstrap, await createLoadTopic(bootstrap, { partitions, ...options }), scale);
  if (name !== 'tls') return sessions;
  if (tls === undefined) throw new Error('the load tls needs a single broker that the benchmark has started');
  return sessions.map((session) => ({ ...session, address: { host: 'localhost', port: tls.port }, ca: tls.ca }));
}

/** Whether the bare server can imitate a load. It cannot wait for records, and has no TLS. */
export function canImitate(name: LoadName): boolean {
  return name !== 'tail' && name !== 'tls';
}

/** Creates the sessions of a load for a topic from {@link createLoadTopic}. */
export async function prepareSessions(name: LoadName, bootstrap: string, topic: string, scale = 1): Promise<Session[]> {
  const client = newClient();
  try {
    const cluster = new RemoteCluster({ client, clock: new NodeClock(), bootstrap: [firstAddressOf(bootstrap)], retryTimeoutMs: 60_000 });
    await cluster.refresh([topic]);
    const byLeader = Map.groupBy(cluster.metadata.topics.byName(topic)!.partitions, ({ leader }) => leader);
    const leaders = [...byLeader].map(([leader, led]) => ({
      address: cluster.addressOf(leader)!,
      topic,
      partitions: led.map(({ partition }) => partition),
    }));
    return await loads[name].sessions(cluster, leaders, scale);
  } finally {
    client.close();
  }
}

function producers(connections: number, shape: ProducerShape) {
  return (cluster: RemoteCluster, leaders: readonly LedPartitions[]): Promise<Session[]> =>
    Promise.all(leaders.flatMap((led) => Array.from({ length: connections }, (_, index) => producerSession(cluster, led, shape, index))));
}

function members(sends: 'heartbeats' | 'commits'): Load['sessions'] {
  return (cluster, leaders) => Promise.all(Array.from({ length: 50 }, () => memberSession(cluster, leaders[0]!.topic, sends)));
}

function consumers(count: number, leaders: readonly LedPartitions[], part: 'tail' | 'older half'): Session[] {
  return Array.from({ length: count }, (_, index) => {
    const partition = index % partitionCount;
    const { address, topic } = leaders.find(({ partitions }) => partitions.includes(partition))!;
    return consumerSession(address, topic, partition, part);
  });
}

async function tailConsumers(cluster: RemoteCluster, leaders: readonly LedPartitions[]): Promise<Session[]> {
  const writers = (await producers(1, small)(cluster, leaders)).map(
    // Only delivered records count.
    (writer): Session => ({
      ...writer,
      intervalMs: 10 * leaders.length,
      check: (frame) => writer.check(frame, { operations: 0, bytes: 0 }),
    }),
  );
  return [...consumers(1000, leaders, 'tail'), ...writers];
}

async function backlogConsumers(cluster: RemoteCluster, leaders: readonly LedPartitions[], scale: number): Promise<Session[]> {
  const writers = await producers(4, large)(cluster, leaders);
  const seconds = 0.5;
  for (let mb = 0; mb < backlogMb * scale;) mb += (await runLoad(writers, [], seconds)).mbPerSecond * seconds;
  return consumers(partitionCount, leaders, 'older half');
}
