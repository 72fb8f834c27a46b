import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { runInProcess } from '#cli/testing-in-process.ts';
import { type KafkaCluster, startCluster } from '#embed';
import { type Logger, silentLogger } from '#platform';

const [produceKey, fetchKey, offsetCommitKey] = [0, 1, 8];
const poll = { timeout: 40_000 };

async function start(brokers: number): Promise<{ cluster: KafkaCluster; warnings: string[] }> {
  const warnings: string[] = [];
  const logger: Logger = { ...silentLogger, warn: (_fields, message) => void warnings.push(message), child: () => logger };
  const cluster = await startCluster({ brokers, logger });
  onTestFinished(() => cluster.close());
  return { cluster, warnings };
}

/** Sends the header of a request, and waits until the broker closes the connection. */
async function sendRefused(address: string, apiKey: number, version: number, clientId: string): Promise<void> {
  const id = Buffer.from(clientId);
  const header = Buffer.alloc(14);
  header.writeInt32BE(10 + id.length, 0);
  header.writeInt16BE(apiKey, 4);
  header.writeInt16BE(version, 6);
  header.writeInt16BE(id.length, 12);
  const { hostname, port } = new URL(`tcp://${address}`);
  const socket = connect(Number(port), hostname);
  socket.resume().write(Buffer.concat([header, id]));
  await once(socket, 'close');
}

async function doctor({ brokers }: KafkaCluster): Promise<string> {
  return (await runInProcess(['doctor', '-b', brokers[0]!])).output;
}

test('doctor and the log name the old clients of all brokers, with the version that they need', { timeout: 60_000 }, async () => {
  const { cluster, warnings } = await start(3);

  await sendRefused(cluster.brokers[0]!, produceKey, 1, 'gateway');
  await sendRefused(cluster.brokers[1]!, fetchKey, 3, 'Telegraf');
  await sendRefused(cluster.brokers[2]!, offsetCommitKey, 1, 'billing');

  const reasons = [
    'it sent Produce v1, but needs v3 or later (client id "gateway")',
    'it sent Fetch v3, but needs v4 or later (client id "Telegraf")',
    'it sent OffsetCommit v1, but needs v2 or later (client id "billing")',
  ];
  const findReasons = async () => (await doctor(cluster)).match(/(?<=^warn {2}Client of broker \d: .* too old for Kafka 4: ).*/gm)?.sort();
  await expect.poll(findReasons, poll).toEqual(reasons.toSorted());
  expect(await doctor(cluster)).toContain('kafka_version="3.0.0" in Telegraf');
  for (const reason of reasons)
    expect(warnings.find((line) => line.includes(reason))).toMatch(/^\S+:\d+ is too old for Kafka 4: .* Config\.Version in sarama/);
});

test('old clients cannot flood the log or doctor, or control a terminal with their ids', { timeout: 60_000 }, async () => {
  const { cluster, warnings } = await start(1);
  const startedAt = performance.now();

  for (let index = 0; index < 50; index++)
    await sendRefused(cluster.brokers[0]!, fetchKey, 3, `${index}\x1b[2J\u009b\n${'x'.repeat(30_000)}`);

  const lines = (await doctor(cluster)).split('\n').filter((line) => line.includes('too old'));
  const logged = warnings.filter((line) => line.includes('too old'));
  expect(lines).toHaveLength(11);
  expect(lines[0]).toContain(String.raw`(client id "49\u001b[2J\u009b\u000axxx`);
  // Each interval of 10 s has one line, and the count of the suppressed ones.
  expect(logged.length).toBeLessThanOrEqual(2 * Math.ceil((performance.now() - startedAt) / 10_000));
  for (const line of [...lines, ...logged]) expect(line).toMatch(/^\P{Cc}{50,600}$/u);
});

test('without a controller, doctor says which checks it has skipped', { timeout: 60_000 }, async () => {
  const { cluster } = await start(3);

  await Promise.all([2, 3].map((id) => cluster.broker(id).kill()));

  await expect
    .poll(() => doctor(cluster), poll)
    .toContain('Groups, transactions and backup: unknown, because the cluster has no controller');
});
