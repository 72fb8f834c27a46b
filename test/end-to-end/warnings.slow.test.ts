import { Kafka, logLevel } from 'kafkajs';
import { expect, onTestFinished, test } from 'vitest';
import { BrokerProcesses } from '../support/broker-processes.ts';
import { runCommand } from './cluster.ts';

const poll = { timeout: 45_000, interval: 200 };

test('/readyz, doctor and metrics show risks until they are fixed, and a retired broker may stop', { timeout: 180_000 }, async () => {
  const brokers = await BrokerProcesses.start(3, { launch: (id) => ({ nodeArgs: [], env: { KAFKA_BROKER_RACK: id < 3 ? 'a' : 'b' } }) });
  onTestFinished(() => brokers.stop());
  const get = async (id: number, path: string) => (await fetch(brokers.url(id, path))).text();
  const warnings = async () => (JSON.parse(await get(1, '/readyz')) as { warnings: string[] }).warnings;
  const metrics = async () => [
    ...new Set(
      (await Promise.all([1, 2].map((id) => get(id, '/metrics'))))
        .join('')
        .matchAll(/^kafkalite_(?:problem|cluster_goals)\{kind="(.+?)".* 1$/gm)
        .map(([, kind]) => kind),
    ),
  ];
  const run = async (...args: string[]) => {
    const program = runCommand([...args, `--bootstrap-server=localhost:${brokers.port(1)}`]);
    await program.ended;
    return program.output;
  };
  expect(await warnings()).toEqual([]);
  const admin = new Kafka({ brokers: brokers.bootstrap.split(','), logLevel: logLevel.NOTHING }).admin();
  const replicaAssignment = Array.from({ length: 8 }, (_, partition) => ({ partition, replicas: [1, 2] }));
  await admin.connect();
  await admin.createTopics({ topics: [{ topic: 'orders', replicaAssignment }], waitForLeaders: false });
  await admin.disconnect();

  await brokers.kill(3, 'SIGTERM');
  await run('cluster', 'balance', '--no-wait');

  await expect
    .poll(warnings, poll)
    .toEqual([
      expect.stringMatching(/no spare voter: 2 of its 3 voters are up\. Start broker 3\./),
      'The replicas of 8 partitions share a rack, although more racks exist. Run `kafka-lite-cluster cluster balance --bootstrap-server=HOST:PORT`.',
      expect.stringContaining('unbalanced: broker 1 has 8 preferred leaders, but broker 2 has 0'),
    ]);
  await expect.poll(metrics, poll).toEqual(['broker-down', 'no-spare-voter', 'shared-rack', 'unbalanced', 'balance']);
  await expect.poll(() => run('doctor'), poll).toMatch(/warn +Blocked goals: balance.*warn +Racks: the replicas of 8.*warn +Balance: /s);

  brokers.startBroker(3);

  await expect.poll(warnings, poll).toEqual([]);

  await run('cluster', 'retire', '3', '--yes');

  await expect.poll(() => get(3, '/readyz/caught-up'), poll).toContain('retired');
  expect(await get(3, '/readyz/safe-to-stop?wait=60s')).toBe('{"status":"safe-to-stop"}');
});
