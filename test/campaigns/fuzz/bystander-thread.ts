/** The thread of `Bystanders`. It reports how long each client has waited for its next success. kafkajs has its default settings. */
import { get } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import kafkajs from 'kafkajs';

export type BystanderName = 'producer' | 'consumer' | 'probe' | 'HTTP login';
export type Waits = Record<BystanderName, number>;

export interface BystanderOptions {
  readonly ports: readonly number[];
  readonly ca: string;
  readonly username: string;
  readonly password: string;
  /** The topic and the group. */
  readonly name: string;
}

const pauseMs = 200;
/** Every fifth record is this large, so that it needs a reservation of memory. */
const largeBytes = 900_000;

const { ports, ca, username, password, name } = workerData as BystanderOptions;
const lastSuccess: Partial<Waits> = {};
const kafka = new kafkajs.Kafka({
  brokers: ports.map((port) => `localhost:${port}`),
  ssl: { ca },
  sasl: { mechanism: 'plain', username, password },
  logLevel: kafkajs.logLevel.NOTHING,
});

/** Repeats an attempt. One that fails is no success, so it counts as a wait. */
async function repeat(client: BystanderName, attempt: (round: number) => Promise<unknown>): Promise<void> {
  for (let round = 0; ; round++, await sleep(pauseMs))
    await attempt(round).then(
      () => (lastSuccess[client] = performance.now()),
      () => {},
    );
}

/** Sends a request to each broker, on new connections, as Kubernetes and a reverse proxy do. */
function askAll(path: string, auth?: string): Promise<unknown> {
  const ask = (port: number) =>
    new Promise((resolve, reject) => {
      const request = get({ host: 'localhost', port, path, ca, auth, agent: false }, (response) =>
        response.resume().statusCode === 200 ? response.on('end', resolve).on('error', reject) : reject(),
      );
      request.on('error', reject);
    });
  return Promise.all(ports.map(ask));
}

const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId: name })];
await producer.connect();
await consumer.subscribe({ topic: name, fromBeginning: true });
/** The consumer has waited since the oldest record that was acknowledged, and has not arrived. Without one, it does not wait. */
const undelivered = new Map<string, number>();
const delivered = new Set<string>();
await consumer.run({
  eachMessage: async ({ message: { key } }) => {
    if (!undelivered.delete(String(key))) delivered.add(String(key));
    lastSuccess.consumer = performance.now();
  },
});
void repeat('producer', async (round) => {
  const key = String(round);
  await producer.send({ topic: name, messages: [{ key, value: Buffer.alloc(round % 5 === 0 ? largeBytes : 100) }] });
  if (!delivered.delete(key)) undelivered.set(key, performance.now());
});
void repeat('probe', () => askAll('/healthz'));
void repeat('HTTP login', () => askAll('/list-topics', `${username}:${password}`));

setInterval(() => {
  if (Object.keys(lastSuccess).length < 4) return;
  const now = performance.now();
  const since = { ...lastSuccess, consumer: undelivered.values().next().value ?? now };
  parentPort!.postMessage(Object.fromEntries(Object.entries(since).map(([client, time]) => [client, Math.round(now - time)])));
}, 100);
