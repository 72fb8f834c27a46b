/** Metrics that clients send to the brokers (KIP-714). */
import { type ChildProcess, spawn } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createClient } from '#http/client/index.ts';
import { until } from '../../support/until.ts';
import { type ClusterUnderTest, startClusterUnderTest } from './cluster-under-test.ts';
import { thirdParty } from './installed.ts';
import { KafkaTools } from './kafka-tools.ts';
import { javaProgram, onlyInstalled, pythonProgram } from './programs.ts';

const programs = onlyInstalled([
  javaProgram('Java', 'MetricsProgram'),
  pythonProgram('confluent-kafka (librdkafka)', 'confluent_metrics.py'),
]);
const canRun = thirdParty.kafkaTools !== undefined && process.env['CLIENTS_BOOTSTRAP'] === undefined;

describe.runIf(canRun)('client metrics', () => {
  let cluster: ClusterUnderTest;
  let tools: KafkaTools;
  const children: ChildProcess[] = [];
  beforeAll(async () => {
    cluster = await startClusterUnderTest();
    tools = new KafkaTools();
    await tools.succeed('clientMetrics', [
      ...['--bootstrap-server', cluster.bootstrap, '--alter', '--name', 'requests'],
      ...['--metrics', 'org.apache.kafka.producer.request.', '--interval', '500', '--match', 'client_id=sender-.*'],
    ]);
  }, 120_000);
  afterAll(async () => {
    for (const child of children) child.kill('SIGKILL');
    tools?.stop();
    await cluster?.stop();
  });

  test.each(programs)('$client sends its metrics, which disappear when it disconnects', { timeout: 120_000 }, async (program) => {
    const topic = await cluster.createTopic(`metrics-${children.length}`, 1);
    const clientId = `sender-${children.length}`;
    const addresses = cluster.bootstrap.split(',').map((address) => `http://${address}`);
    const scrape = async () => (await Promise.all(addresses.map(async (url) => (await fetch(`${url}/metrics`)).text()))).join('\n');
    const child = spawn(program.command, [...program.before, cluster.bootstrap, topic, clientId], { stdio: 'ignore' });
    children.push(child);

    const series = `org_apache_kafka_producer_request_latency_avg{client_id="${clientId}"`;
    await until(async () => (await scrape()).includes(series), { forMs: 60_000 });
    const { clients } = await createClient(addresses[0]!).listClients({ search: clientId, metrics: true });
    const names = new Set(clients.flatMap(({ metrics = [] }) => metrics.map(({ name }) => name)));

    expect([...names].every((name) => name.startsWith('org.apache.kafka.producer.request.'))).toBe(true);
    expect(names).toContain('org.apache.kafka.producer.request.latency.max');
    child.kill('SIGKILL');
    await until(async () => !(await scrape()).includes(clientId), { forMs: 20_000 });
  });
});
