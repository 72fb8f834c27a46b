import { setTimeout as sleep } from 'node:timers/promises';
import { buildRecordBatch } from '#protocol';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { check, History } from '../../support/history/index.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { ClientLoop } from '../../support/load/client-loop.ts';
import { readLogs } from '../../support/load/final-reading.ts';
import { ensureTopic, rethrowUnexpected } from '../../support/load/retry.ts';
import { type ObjectServer, startObjectServer } from '../../support/object-servers.ts';
import { until } from '../../support/until.ts';

const topic = 'orders';
const timeoutMs = 120_000;

/** A broker, and the producer that writes to it. */
interface Generation extends AsyncDisposable {
  readonly brokers: BrokerProcesses;
  readonly client: KafkaClient;
  readonly writer: ClientLoop;
}

/** @returns the time from each exit until the successor was ready, and the problems */
export async function runRedeploys(rounds: number, report: (line: string) => void) {
  await using cleanup = new AsyncDisposableStack();
  const server = cleanup.adopt(await startObjectServer('minio'), (started) => started.stop());
  const history = new History();
  const [waitsMs, problems]: [number[], string[]] = [[], []];
  const start = async (round: number) => cleanup.use(await startGeneration(`producer-${round}`, server, history));
  let current = await start(0);
  await current.brokers.waitUntilReady();
  await ensureTopic(current.client, topic, 1);
  for (let round = 1; round <= rounds; round++) {
    const before = history.count('acknowledged');
    await until(() => history.count('acknowledged') >= before + 50, { forMs: timeoutMs, details: () => current.brokers.stderr(1) });
    // Some brokers stop before their first upload, and some after it.
    await sleep(Math.random() ** 2 * 7000);
    let next = round % 2 === 0 ? await start(round) : undefined;
    if (next !== undefined) await waitUntilWaiting(next.brokers);
    const exitCode = await current.brokers.kill(1, 'SIGTERM');
    const exitedAt = performance.now();
    if (exitCode !== 0) problems.push(`round ${round}: the broker has exited with ${exitCode}\n${current.brokers.stderr(1).slice(-1000)}`);
    await current[Symbol.asyncDispose]();
    next ??= await start(round);
    await next.brokers.waitUntilReady([1], 2 * timeoutMs);
    waitsMs.push(performance.now() - exitedAt);
    report(`round ${round}, ${round % 2 === 0 ? 'new broker first' : 'old broker first'}: ready after ${waitsMs.at(-1)!.toFixed(0)} ms`);
    current = next;
  }
  await current.writer.stop();
  problems.push(...(await readLogs(current.client, { history, topic, partitions: 1 })), ...check(history));
  return { waitsMs, acknowledged: history.count('acknowledged'), problems };
}

async function startGeneration(name: string, server: ObjectServer, history: History): Promise<Generation> {
  const launch = () => ({ nodeArgs: [], env: server.environment });
  const brokers = await BrokerProcesses.prepare(1, { args: [`--bucket=${server.url}`, '--restore-if-empty'], launch });
  brokers.startBroker(1);
  const client = new KafkaClient(brokers.bootstrap);
  const writer = new ClientLoop(name, async () => {
    if (client.partitionsOf(topic).length > 0 && (await write(name, client, history))) return;
    await sleep(20);
    await client.refresh().catch(rethrowUnexpected);
  });
  const close = async () => {
    await writer.stop();
    client.close();
    await brokers.stop();
  };
  let closing: Promise<void> | undefined;
  return { brokers, client, writer, [Symbol.asyncDispose]: () => (closing ??= close()) };
}

/** @returns whether the record was acknowledged */
async function write(process: string, client: KafkaClient, history: History): Promise<boolean> {
  const value = `${process}/${history.sends.length}`;
  const send = history.send({ process, partition: 0, values: [value], isOrdered: true });
  const result = await client.produce(topic, 0, buildRecordBatch({ records: [{ value }], timestamp: Date.now() })).catch(rethrowUnexpected);
  if (result?.errorCode === 'NONE') send.acknowledged(Number(result.baseOffset));
  else send.unknown(result?.errorCode ?? 'no response');
  return result?.errorCode === 'NONE';
}

/** A successor is alive, but not ready, and says why. */
function waitUntilWaiting(brokers: BrokerProcesses): Promise<void> {
  const get = (path: string) => fetch(brokers.url(1, path)).then(async (response) => `${response.status} ${await response.text()}`, String);
  const isWaiting = async () =>
    (await get('/healthz')).startsWith('200') && /^503 .*the bucket belongs to cluster/.test(await get('/readyz'));
  return until(isWaiting, { forMs: timeoutMs, details: () => brokers.stderr(1) });
}
