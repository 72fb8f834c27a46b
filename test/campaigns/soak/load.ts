import { Agent } from 'node:https';
import { finished } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';
import { deleteGroup } from '#admin';
import { createTopic, deleteTopic } from '#client';
import { type Random, SeededRandom } from '#platform';
import { History } from '../../support/history/index.ts';
import { ClientLoop } from '../../support/load/client-loop.ts';
import type { LoadClients } from '../../support/load/clients.ts';
import { GroupReader } from '../../support/load/group-reader.ts';
import { type BatchPlan, IdempotentProducer, planSmallBatch } from '../../support/load/idempotent-producer.ts';
import { ShareWorkers } from '../../support/load/share-workers.ts';
import { TransactionWriter } from '../../support/load/transaction-writer.ts';
import { brokerIds, type SecureCluster, timeoutMs } from '../../support/secure-cluster.ts';
import { until } from '../../support/until.ts';
import type { Values } from './levels.ts';

const partitions = 3;
const orderSchema = { type: 'record', name: 'Order', fields: [{ name: 'item', type: 'string' }] };
/** The requests of the console's pages. The last one is a search, which runs in another thread. */
const consolePaths = [
  '/',
  '/v1/cluster',
  '/v1/history',
  '/v1/brokers',
  '/v1/topics?totals=true',
  '/v1/topics/ledger/partitions',
  '/v1/topics/orders/records?from=-50',
  '/v1/groups?lag=true',
  '/v1/groups/readers',
  '/v1/groups/workers',
  '/v1/transactions',
  '/v1/clients',
  '/v1/backup',
  '/subjects',
  '/metrics',
  '/v1/topics/orders/records?from=-500&until=latest&contains=tea-7',
];

/** About 200 records per second through all features of a broker. The clients run until the process exits. */
export class SoakLoad {
  readonly #cluster: SecureCluster;
  readonly #clients: LoadClients;
  readonly #random = new SeededRandom(1);
  readonly #agent = new Agent({ keepAlive: true });
  readonly #ledger = { topic: 'ledger', history: new History() };
  readonly #jobs = { topic: 'jobs', history: new History() };
  readonly #producers: IdempotentProducer[] = [];
  readonly #transfers: TransactionWriter;
  readonly #workers: ShareWorkers;
  readonly #reader: GroupReader;
  /** The successful rounds of each loop. */
  readonly #rounds: Record<string, number> = {};
  /** The last error of each loop. */
  readonly #failures = new Map<string, string>();

  constructor(cluster: SecureCluster, clients: LoadClients) {
    this.#cluster = cluster;
    this.#clients = clients;
    const common = { cluster: clients.cluster, random: this.#random };
    this.#transfers = createTransactionWriter(clients, 'transfers', partitions);
    this.#workers = new ShareWorkers({ ...common, ...this.#jobs, groupId: 'workers', workers: 2 });
    this.#reader = new GroupReader({ ...common, ...this.#ledger, groupId: 'readers' });
  }

  /** A counter for each kind of load. */
  get progress(): Values {
    return {
      produced: this.#ledger.history.count('acknowledged'),
      consumed: this.#reader.received,
      enqueued: this.#jobs.history.count('acknowledged'),
      dequeued: this.#workers.accepted,
      transactions: this.#transfers.committed,
      ...this.#rounds,
    };
  }

  /** Errors that a correct broker never returns. */
  get problems(): string[] {
    return [...this.#producers, this.#transfers, this.#workers, this.#reader].flatMap(({ problems }) => problems);
  }

  /** Returns the last error of each loop since the previous call. A busy machine can cause them. */
  takeFailures(): string[] {
    const failures = [...this.#failures.values()];
    this.#failures.clear();
    return failures;
  }

  async start(): Promise<void> {
    await this.#createTopics();
    const client = this.#clients.createKafkaClient();
    await client.refresh();
    for (let partition = 0; partition < partitions; partition++) {
      const common = { client, random: this.#random, stream: `stream-${partition}`, partition, planBatch };
      this.#producers.push(new IdempotentProducer({ ...common, ...this.#ledger, pauseMs: 500 }));
      this.#producers.push(new IdempotentProducer({ ...common, ...this.#jobs, pauseMs: 3000 }));
    }
    await this.#workers.start();
    await this.#transfers.start();
    for (const each of [this.#reader, ...this.#producers]) each.start();
    this.#repeat('validated batches', 500, (round) => this.#writeOrders(round));
    this.#repeat('console requests', 1000, (round) => this.#request(round, consolePaths[round % consolePaths.length]!));
    this.#repeat('live views', 10_000, (round) => this.#followOrders(round));
    this.#repeat('visits', 10_000, (round) => this.#visit(`visitor-${round}`));
  }

  async #createTopics(): Promise<void> {
    const { cluster } = this.#clients;
    await until(async () => (await this.#cluster.https(1, '/v1/brokers')).includes(String(this.#cluster.address(3).port)));
    const shape = { partitions, replicationFactor: brokerIds.length };
    for (const name of ['ledger', 'jobs', 'transfers']) await createTopic(cluster, { name, ...shape });
    await this.#request(0, '/subjects/orders-value/versions', { schema: JSON.stringify(orderSchema) });
    await createTopic(cluster, { name: 'orders', ...shape, settings: { 'value.payload.validation': 'true' } });
  }

  #repeat(name: string, pauseMs: number, step: (round: number) => Promise<unknown>): void {
    let round = 0;
    this.#rounds[name] = 0;
    new ClientLoop(name, async () => {
      await step(round++).then(
        () => this.#rounds[name]!++,
        (error: unknown) => this.#failures.set(name, `${name}: ${error}`),
      );
      await sleep(pauseMs);
    });
  }

  #request(round: number, path: string, body?: object): Promise<string> {
    const options = { agent: this.#agent, signal: AbortSignal.timeout(timeoutMs), ...(body && { body }) };
    return this.#cluster.https(brokerFor(round), path, options);
  }

  #writeOrders(round: number): Promise<string> {
    const records = Array.from({ length: 10 }, (_, index) => ({ key: `customer-${round % 100}`, value: { item: `tea-${index}` } }));
    return this.#request(round, '/v1/topics/orders/records', records);
  }

  /** Follows a topic on a new connection, and disconnects without a goodbye, like a browser tab that is closed. */
  async #followOrders(round: number): Promise<void> {
    const options = { headers: { accept: 'text/event-stream' }, signal: AbortSignal.timeout(10_000) };
    const response = await this.#cluster.open(brokerFor(round), '/v1/topics/orders/records', options);
    let hasRecords = false;
    await finished(response.on('data', (chunk) => (hasRecords ||= String(chunk).includes('tea-')))).catch(() => {});
    if (!hasRecords) throw new Error(`the stream had status ${response.statusCode} and no records`);
  }

  /** Uses a new topic, transactional id and group on new connections. The transactional id is left to expire. */
  async #visit(name: string): Promise<void> {
    const clients = await this.#cluster.connect();
    const { cluster } = this.#clients;
    const writer = createTransactionWriter(clients, name, 1);
    const reader = new GroupReader({ cluster: clients.cluster, random: this.#random, topic: name, history: new History(), groupId: name });
    try {
      await createTopic(cluster, { name, partitions: 1, replicationFactor: brokerIds.length });
      await writer.start();
      reader.start();
      await until(() => reader.received > 0);
    } finally {
      await Promise.allSettled([writer.close(), reader.stop()]);
      clients.close();
      await Promise.all([deleteGroup(cluster, name), deleteTopic(cluster, name)]);
    }
  }
}

function createTransactionWriter(clients: LoadClients, topic: string, partitions: number): TransactionWriter {
  const settings = { createPartitioner: kafkajs.Partitioners.DefaultPartitioner, timeoutMs, pauseMs: 1000 };
  return new TransactionWriter({ kafka: clients.createKafkaJs(), topic, partitions, transactionalId: topic, ...settings });
}

/** Plans a batch of up to 10 records, with any codec. */
function planBatch(random: Random): BatchPlan {
  const { paddings, compression } = planSmallBatch(random);
  return { paddings: paddings.slice(0, 10), compression };
}

function brokerFor(round: number): number {
  return brokerIds[round % brokerIds.length]!;
}
