import { newIdentity, Producer, RemoteCluster, readMetadata } from '#client';
import { NodeClock, NodeNetwork, silentLogger } from '#platform';
import { BrokerClient } from '#transport';

const tickMs = 10;
/** Longer than any failover. */
const retryTimeoutMs = 60_000;
/** The writer pauses while records of this many seconds are not acknowledged. The cluster is then too slow for the rate. */
const maxPendingSeconds = 5;
const padding = 'p'.repeat(80);

/** Writes records at a fixed rate with acks=all. The records of each partition are numbered from 0, and have about 100 bytes. */
export class SteadyWriter {
  readonly #client: BrokerClient;
  readonly #producer: Producer;
  readonly #counts: number[];
  readonly #timer: NodeJS.Timeout;
  #total = 0;

  /** @param options.rate records per second */
  static async start(options: { readonly ports: readonly number[]; readonly topic: string; readonly rate: number }): Promise<SteadyWriter> {
    const clock = new NodeClock();
    const client = new BrokerClient({ network: new NodeNetwork(), clock, log: silentLogger, clientId: 'steady-writer' });
    const bootstrap = options.ports.map((port) => ({ host: 'localhost', port }));
    const cluster = new RemoteCluster({ client, clock, bootstrap, retryTimeoutMs });
    const topic = (await readMetadata(cluster, [options.topic])).topics.get(options.topic)!;
    const producer = new Producer({ cluster, topic, identity: await newIdentity(cluster) });
    return new SteadyWriter(client, producer, options.rate);
  }

  private constructor(client: BrokerClient, producer: Producer, rate: number) {
    this.#client = client;
    this.#producer = producer;
    this.#counts = producer.topic.partitions.map(() => 0);
    let lastTick = performance.now();
    let due = 0;
    this.#timer = setInterval(() => {
      const now = performance.now();
      if (this.#total - producer.written < rate * maxPendingSeconds) due += ((now - lastTick) / 1000) * rate;
      lastTick = now;
      while (this.#total < due) this.#add();
    }, tickMs);
  }

  #add(): void {
    const partition = this.#total++ % this.#counts.length;
    const value = { n: this.#counts[partition]!++, sentAt: Date.now(), padding };
    this.#producer.add(partition, { value: Buffer.from(JSON.stringify(value)) });
  }

  /** Waits until all records are acknowledged. @returns the number of records in each partition */
  async stop(): Promise<readonly number[]> {
    clearInterval(this.#timer);
    try {
      await this.#producer.flush();
    } finally {
      this.#client.close();
    }
    return this.#counts;
  }
}
