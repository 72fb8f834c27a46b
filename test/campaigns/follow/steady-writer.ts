import { newIdentity, Producer, RemoteCluster, readMetadata } from '#client';
import { NodeClock, NodeNetwork, silentLogger } from '#platform';
import { BrokerClient } from '#transport';
import type { History, PendingSend } from '../../support/history/index.ts';

const tickMs = 10;
/** Longer than any failover. */
const retryTimeoutMs = 60_000;
/** The writer pauses while records of this many seconds are not acknowledged. The cluster is then too slow for the rate. */
const maxPendingSeconds = 5;
const padding = 'p'.repeat(80);

export interface NumberedValue {
  readonly n: number;
}

/** The history has only the number of a value, because the browser reports nothing else. */
export function nameOf({ n }: NumberedValue): string {
  return String(n);
}

/** Writes numbered records of about 100 bytes at a fixed rate with acks=all. */
export class SteadyWriter {
  readonly #client: BrokerClient;
  readonly #producer: Producer;
  readonly #history: History;
  readonly #sends: PendingSend[] = [];
  readonly #timer: NodeJS.Timeout;

  /** @param options.rate records per second */
  static async start(options: { ports: readonly number[]; topic: string; rate: number; history: History }): Promise<SteadyWriter> {
    const clock = new NodeClock();
    const client = new BrokerClient({ network: new NodeNetwork(), clock, log: silentLogger, clientId: 'steady-writer' });
    const bootstrap = options.ports.map((port) => ({ host: 'localhost', port }));
    const cluster = new RemoteCluster({ client, clock, bootstrap, retryTimeoutMs });
    const topic = (await readMetadata(cluster, [options.topic])).topics.get(options.topic)!;
    const producer = new Producer({ cluster, topic, identity: await newIdentity(cluster) });
    return new SteadyWriter(client, producer, options.rate, options.history);
  }

  private constructor(client: BrokerClient, producer: Producer, rate: number, history: History) {
    this.#client = client;
    this.#producer = producer;
    this.#history = history;
    let lastTick = performance.now();
    let due = 0;
    this.#timer = setInterval(() => {
      const now = performance.now();
      if (this.#sends.length - producer.written < rate * maxPendingSeconds) due += ((now - lastTick) / 1000) * rate;
      lastTick = now;
      while (this.#sends.length < due) this.#add();
    }, tickMs);
  }

  #add(): void {
    const value = { n: this.#sends.length, sentAt: Date.now(), padding };
    const partition = value.n % this.#producer.topic.partitions.length;
    this.#sends.push(this.#history.send({ process: 'writer', partition, values: [nameOf(value)], isOrdered: true }));
    this.#producer.add(partition, { value: Buffer.from(JSON.stringify(value)) });
  }

  /** Waits until all records are acknowledged. */
  async stop(): Promise<void> {
    clearInterval(this.#timer);
    try {
      await this.#producer.flush();
    } finally {
      this.#client.close();
    }
    for (const send of this.#sends) send.acknowledged();
  }
}
