import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { collectOutput } from '../../support/processes.ts';
import { until } from '../../support/until.ts';
import { thirdParty } from './installed.ts';
import { type KafkaToolName, KafkaTools, spawnKafkaTool } from './kafka-tools.ts';

describe.runIf(thirdParty.kafkaTools !== undefined)("replicated topics with Apache Kafka's tools", { timeout: 120_000 }, () => {
  let brokers: BrokerProcesses;
  let tools: KafkaTools;
  let directory: string;
  const running: ChildProcess[] = [];

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'replication-tools-'));
    tools = new KafkaTools();
    // Without automatic rebalancing, partition leaders change only when a test stops a broker.
    brokers = await BrokerProcesses.start(3, { args: ['--config', 'auto.leader.rebalance.enable=false'] });
  });
  afterAll(async () => {
    for (const child of running) child.kill('SIGKILL');
    tools?.stop();
    await brokers?.stop();
    rmSync(directory, { recursive: true, force: true });
  });

  const tool = (name: KafkaToolName, ...args: string[]) => tools.succeed(name, ['--bootstrap-server', brokers.bootstrap, ...args]);
  const create = (topic: string, ...args: string[]) => tool('topics', '--create', '--topic', topic, ...args);
  const describeTopic = (topic: string) => tool('topics', '--describe', '--topic', topic);
  const spawned = (name: KafkaToolName, ...args: string[]) => {
    const child = spawnKafkaTool(name, args);
    running.push(child);
    return child;
  };
  /** Repeats `kafka-topics --describe` until the output matches `pattern`, or until the timeout. @returns the last output */
  const eventually = async (topic: string, pattern: RegExp, timeoutMs = 30_000): Promise<string> => {
    const deadline = Date.now() + timeoutMs;
    for (;;) {
      const described = await describeTopic(topic);
      if (pattern.test(described) || Date.now() > deadline) return described;
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
  };
  const perf = (topic: string, records: number) =>
    tools.succeed('producerPerf', [
      ...['--topic', topic, '--num-records', String(records), '--record-size', '500', '--throughput', '-1'],
      ...['--producer-props', `bootstrap.servers=${brokers.bootstrap}`, 'acks=all', 'enable.idempotence=true'],
    ]);

  test('kafka-topics creates topics with a replication factor of three, by default and on request', async () => {
    await create('defaults', '--partitions', '3');
    await create('asked', '--partitions', '1', '--replication-factor', '3');

    for (const topic of ['defaults', 'asked']) {
      const described = await describeTopic(topic);
      expect(described).toContain('ReplicationFactor: 3');
      expect(described).toMatch(/Leader: 1\tReplicas: 1,2,3\tIsr: 1,2,3\tElr: \s*\tLastKnownElr:/);
    }
    expect(await tool('configs', '--describe', '--all', '--entity-type', 'topics', '--entity-name', 'asked')).toContain(
      'min.insync.replicas=2',
    );
  });

  test('all replicas of a partition have identical log files, and kafka-dump-log reports no errors', async () => {
    await create('mirrored', '--partitions', '1', '--config', 'segment.bytes=1048576');
    await perf('mirrored', 20_000);
    await eventually('mirrored', /Isr: \d,\d,\d/);

    const segments = (id: number) => readdirSync(join(brokers.dataDirectoryOf(id), 'mirrored-0')).filter((file) => file.endsWith('.log'));
    expect(segments(1).length).toBeGreaterThan(5);
    const contentsOf = (file: string) => brokers.ids.map((id) => readFileSync(join(brokers.dataDirectoryOf(id), 'mirrored-0', file)));
    const areIdentical = (file: string) => contentsOf(file).every((content, _, [first]) => content.equals(first!));
    // The last records reach their files a moment after they were acknowledged.
    await until(() => segments(1).every(areIdentical));
    const dumped = await tools.succeed('dumpLog', [
      '--files',
      join(brokers.dataDirectoryOf(3), 'mirrored-0', segments(3)[0]!),
      '--deep-iteration',
    ]);
    expect(dumped).not.toMatch(/isvalid: false|Found|corrupt/i);
  });

  test('kafka-replica-verification reports no differences between the replicas of a topic', async () => {
    await create('verified', '--partitions', '3');
    await perf('verified', 2000);
    const verification = spawned(
      'replicaVerification',
      '--broker-list',
      brokers.bootstrap,
      '--topics-include',
      'verified',
      '--report-interval-ms',
      '500',
    );
    const printed = collectOutput(verification, 'stdout');

    await until(() => /max lag is 0 for partition/.test(printed()), { details: printed });
    verification.kill();

    expect(printed()).not.toMatch(/doesn't match|checksum/i);
  });

  test('kafka-verifiable-producer writes without an error while all brokers restart one by one', async () => {
    await create('rolled', '--partitions', '3');
    // Unlike other Java producers, kafka-verifiable-producer does not retry by default.
    const config = join(directory, 'producer.properties');
    writeFileSync(config, 'retries=2147483647\nenable.idempotence=true\nlinger.ms=0\n');
    const messages = 2400;
    const producer = spawned(
      'verifiableProducer',
      ...[
        '--bootstrap-server',
        brokers.bootstrap,
        '--topic',
        'rolled',
        '--max-messages',
        String(messages),
        '--throughput',
        '150',
        '--acks',
        '-1',
        '--command-config',
        config,
      ],
    );
    const printed = collectOutput(producer, 'stdout');
    const ended = once(producer, 'close');
    await until(() => printed().includes('producer_send_success'), { details: printed });

    for (const id of brokers.ids) {
      expect(await brokers.kill(id, 'SIGTERM')).toBe(0);
      brokers.startBroker(id);
      await brokers.waitUntilReady();
      await eventually('rolled', /Partition: 2\t.*Isr: [123],[123],[123]/);
    }
    await ended;

    const events = printed()
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { name: string; acked?: number });
    expect(events.filter(({ name }) => name === 'producer_send_error')).toEqual([]);
    expect(events.filter(({ name }) => name === 'producer_send_success')).toHaveLength(messages);
    expect(await tool('offsets', '--topic', 'rolled').then(sumEndOffsets)).toBe(messages);
  });
});

/** Adds up the end offsets in the output of kafka-get-offsets, whose lines have the format `topic:partition:end`. */
function sumEndOffsets(offsets: string): number {
  return offsets
    .trim()
    .split('\n')
    .reduce((sum, line) => sum + Number(line.split(':')[2]), 0);
}
