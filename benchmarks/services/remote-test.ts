import { randomUUID } from 'node:crypto';
import { describeGroup, RemoteCluster } from '#client';
import { retryUntil } from '#embed/operations/waits/wait-until.ts';
import { NodeClock } from '#platform';
import { buildRecordBatch, KafkaError } from '#protocol';
import { loadService } from '../../test/campaigns/services/clients.ts';
import type { ServiceSettings } from '../../test/campaigns/services/node/billing.ts';
import type { LoadedService } from '../../test/campaigns/services/node/services.ts';
import { KafkaClient } from '../../test/support/kafka-client.ts';
import { hangTimeoutMs } from '../../test/support/until.ts';
import { firstAddressOf, newClient } from '../benchmarked-clusters.ts';
import { createTopic } from '../topics.ts';
import type { RunningCluster } from './test-cluster.ts';

const clock = new NodeClock();

/** The steps of a test with only Kafka's protocol, so that they also work with Apache Kafka. Unique names replace the reset. */
export class RemoteTest {
  readonly #cluster: Pick<RunningCluster, 'name' | 'bootstrap'>;
  readonly #settings: ServiceSettings;
  readonly #kafka: KafkaClient;
  readonly #connections = newClient();
  readonly #services: LoadedService[] = [];

  constructor(cluster: Pick<RunningCluster, 'name' | 'bootstrap'>) {
    const id = randomUUID();
    this.#cluster = cluster;
    this.#settings = { bootstrap: cluster.bootstrap, group: `billing-${id}`, input: `orders-${id}`, output: `invoices-${id}` };
    this.#kafka = new KafkaClient(cluster.bootstrap);
  }

  async loadService(client: string): Promise<LoadedService> {
    const service = await loadService(client, this.#settings);
    this.#services.push(service);
    return service;
  }

  async createTopics(...topics: readonly ('input' | 'output')[]): Promise<void> {
    const partitions = { input: 3, output: 1 };
    await Promise.all(topics.map((topic) => createTopic(this.#cluster, { name: this.#settings[topic], partitions: partitions[topic] })));
  }

  /** Sends orders until one has an invoice. Apache Kafka does not show when a new member has looked up the latest offset. */
  waitForFirstInvoice(): Promise<void> {
    return this.#until('the first invoice', async () => this.#hasInvoice(await this.#order('probe')));
  }

  /** Sends one order, and waits for its invoice. */
  async bill(): Promise<void> {
    const id = await this.#order(randomUUID());
    await this.#until(`the invoice of order ${id}`, () => this.#hasInvoice(id));
  }

  waitForMembers(count: number): Promise<void> {
    const bootstrap = [firstAddressOf(this.#cluster.bootstrap)];
    const cluster = new RemoteCluster({ client: this.#connections, clock, bootstrap, retryTimeoutMs: hangTimeoutMs });
    return this.#until(`a stable group with ${count} members`, async () => {
      const { state, members } = await describeGroup(cluster, this.#settings.group);
      return state === 'Stable' && members.length === count;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#services.map((service) => service.close()));
    this.#kafka.close();
    this.#connections.close();
  }

  async #order(id: string): Promise<string> {
    const records = [{ value: Buffer.from(JSON.stringify({ id, cents: 100 })), timestamp: BigInt(Date.now()) }];
    const { errorCode } = await this.#kafka.produce(this.#settings.input, 0, buildRecordBatch({ records }));
    if (errorCode !== 'NONE') throw new KafkaError(errorCode, `cannot produce order ${id}`);
    return id;
  }

  async #hasInvoice(id: string): Promise<boolean> {
    return (await this.#kafka.fetch(this.#settings.output, 0, 0n)).some(({ value }) => String(value).includes(id));
  }

  #until(what: string, holds: () => Promise<boolean>): Promise<void> {
    return retryUntil(clock, what, async () => ((await holds()) ? { found: undefined } : 'missing'), { timeout: hangTimeoutMs });
  }
}
