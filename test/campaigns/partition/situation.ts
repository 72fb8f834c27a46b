import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { check, History } from '../../support/history/index.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { KafkaProcesses } from '../../support/kafka-processes.ts';
import { longestPause } from '../../support/load/pauses.ts';
import { ensureTopic, untilRead } from '../../support/load/retry.ts';
import { SimulatedNetwork } from '../../support/namespaces.ts';
import { until } from '../../support/until.ts';
import { type ProducerContext, partitions, producers, topic } from './producers.ts';

/** Each broker leads one partition. `leader` and `other` are not the controller. */
type Role = 'controller' | 'leader' | 'other';

export interface Situation {
  /** The value of --only. */
  readonly id: string;
  readonly title: string;
  /** The broker that loses its links to `peers`. It is also the transaction coordinator. */
  readonly target: Role;
  readonly peers: readonly Role[];
  /** True if the target can still connect to its peers. */
  readonly isOneWay?: boolean;
  /** True if our brokers must acknowledge records again during the cut. */
  readonly mustResume?: boolean;
}

export const situations: readonly Situation[] = [
  { id: 'leader', title: 'leader isolated', target: 'leader', peers: ['controller', 'other'], mustResume: true },
  { id: 'controller', title: 'controller isolated', target: 'controller', peers: ['leader', 'other'], mustResume: true },
  {
    id: 'one-way',
    title: 'leader accepts no connections',
    target: 'leader',
    peers: ['controller', 'other'],
    isOneWay: true,
    mustResume: true,
  },
  { id: 'apart', title: 'two brokers apart', target: 'leader', peers: ['other'] },
];

export interface RunOptions {
  readonly isKafka: boolean;
  readonly cutMs: number;
  /** An existing directory for the history, the logs and the data. */
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly report: (line: string) => void;
}

export interface Outcome {
  /** The longest pause of each producer in milliseconds. Infinity means that the pause lasted until the cut was healed. */
  readonly pauses: readonly number[];
  /** Extra copies of records. Only the producers without idempotence may cause them. */
  readonly duplicates: number;
  /** The findings of the checkers. */
  readonly violations: readonly string[];
  readonly problems: readonly string[];
}

/** This limit only ends a hang. */
const timeoutMs = 180_000;
/** A producer counts as blocked if it has waited this long at the end of the cut. */
const blockedAfterMs = 5_000;

/** Runs one situation on a new cluster, so that earlier cuts do not affect its leaders and clients. */
export async function runSituation(situation: Situation, options: RunOptions): Promise<Outcome> {
  const { cutMs, directory, report } = options;
  await using cleanup = new AsyncDisposableStack();
  const failure = new AbortController();
  const signal = AbortSignal.any([options.signal, failure.signal]);
  const waitFor = (what: string, holds: () => boolean | Promise<boolean>) =>
    until(() => signal.aborted || holds(), { forMs: timeoutMs, details: () => what }).then(() => signal.throwIfAborted());

  // Derive the subnet from the process id, because a killed run leaves its bridge and its route behind.
  const network = await SimulatedNetwork.create(['1', '2', '3'], `10.214.${process.pid % 256}`);
  cleanup.defer(() => network.close());
  await network.connectThisMachine();
  const brokers = await startBrokers(network, options);
  cleanup.defer(() => brokers.stop({ keep: true }));
  const client = cleanup.use(new KafkaClient(brokers.bootstrap));
  await ensureTopic(client, topic, partitions.length);
  const isBalanced = async () => {
    await untilRead(client, () => client.refresh());
    const inSync = client.partitionsOf(topic).filter(({ isr }) => isr.length === 3);
    return brokers.ids.every((id) => inSync.some(({ leader }) => leader === id));
  };
  await waitFor('each broker leads a partition with a full ISR', isBalanced);
  const controller = await client.controller();
  const [leader, other] = brokers.ids.filter((id) => id !== controller);
  const ids = { controller, leader: leader!, other: other! };
  const target = ids[situation.target];

  const history = cleanup.adopt(new History(join(directory, 'history.jsonl')), (opened) => opened.close());
  let [isStopping, running, candidates] = [false, producers.length, 0];
  const context: ProducerContext = {
    bootstrap: brokers.bootstrap,
    history,
    cleanup,
    report,
    isStopping: () => isStopping || cleanup.disposed,
    // Choose the coordinator, because pauses would otherwise depend on where each cluster happens to put it.
    async findTransactionalId() {
      let id = '';
      await waitFor(`broker ${target} coordinates transactions`, async () => {
        id = `partition-${candidates++}`;
        return (await client.coordinatorOf(id, 'transaction')) === target;
      });
      return id;
    },
  };
  for (const producer of producers)
    producer.write(producer, context).then(
      () => running--,
      (cause) => failure.abort(new Error(`the producer "${producer.name}" failed`, { cause })),
    );
  const waitForAcknowledgements = () => {
    const since = performance.now();
    return waitFor('all producers get acknowledgements from all partitions', () =>
      producers.every(({ name }) => partitions.every((partition) => acknowledgementTimes(history, name, partition, since).length >= 5)),
    );
  };
  await waitForAcknowledgements();
  await waitFor('each broker leads a partition with a full ISR', isBalanced);
  if ((await client.controller()) !== controller) throw new Error('the controller changed before the cut. Use a machine with less load.');

  const listeningPorts = brokers instanceof KafkaProcesses ? Object.values(brokers.portsOf(target)) : [brokers.port(target)];
  const peers = situation.peers.map((role) => ids[role]);
  const cutAt = performance.now();
  await Promise.all(peers.map((peer) => network.cut(String(peer), String(target), situation.isOneWay ? listeningPorts : undefined)));
  const fault = `cut broker ${target} from ${peers.join(' and ')}; the controller is ${controller}`;
  history.fault(fault);
  report(fault);
  await sleep(cutMs, undefined, { signal }).catch(() => signal.throwIfAborted());
  const healedAt = performance.now();
  await network.heal();
  history.fault('healed');
  report('healed');

  await waitForAcknowledgements();
  isStopping = true;
  await waitFor('all producers have stopped', () => running === 0);
  let duplicates = 0;
  for (const partition of partitions) {
    const end = await untilRead(client, () => client.endOffset(topic, partition));
    const read = () => untilRead(client, () => client.readCommitted(topic, partition));
    await waitFor(`all transactions in partition ${partition} have ended`, async () => (await read()).lastStableOffset >= end);
    const { records } = await read();
    history.read({ process: 'final', partition, requestedOffset: 0, finalReading: 1, isReadCommitted: true }, records);
    duplicates += records.length - new Set(records.map(({ value }) => String(value))).size;
  }
  report(
    `records: ${history.count('acknowledged')} acknowledged, ${history.count('rejected')} aborted, ${history.count('unknown')} unknown`,
  );

  const pauseOf = (times: readonly number[]) => {
    const waitedMs = healedAt - Math.max(cutAt, ...times.filter((time) => time <= healedAt));
    return waitedMs >= Math.min(blockedAfterMs, cutMs / 2) ? Number.POSITIVE_INFINITY : longestPause([...times, healedAt], cutAt, healedAt);
  };
  const pauses = producers.map(({ name }) => Math.max(...partitions.map((each) => pauseOf(acknowledgementTimes(history, name, each)))));
  const exited = brokers.ids.filter((id) => !brokers.isRunning(id)).map((id) => `broker ${id} exited unexpectedly`);
  return { pauses, duplicates, violations: check(history), problems: exited };
}

async function startBrokers(network: SimulatedNetwork, { isKafka, directory }: RunOptions): Promise<BrokerProcesses | KafkaProcesses> {
  const machine = (id: number) => network.machine(String(id));
  if (!isKafka) return await BrokerProcesses.start(3, { directory, machine, logsToFiles: true });
  const properties = { 'default.replication.factor': 3, 'min.insync.replicas': 2, 'offsets.topic.replication.factor': 3 };
  return await KafkaProcesses.start(3, { directory, machine, properties, heap: '512m', startMs: timeoutMs });
}

/** The times at which a producer's records were acknowledged, in ascending order. @param since ignores records that were sent earlier */
function acknowledgementTimes({ sends }: History, producer: string, partition: number, since = 0): number[] {
  return sends
    .filter(
      (send) => send.process === producer && send.partition === partition && send.invokedAt >= since && send.outcome === 'acknowledged',
    )
    .map(({ acknowledgedAt }) => acknowledgedAt)
    .sort((a, b) => a - b);
}
