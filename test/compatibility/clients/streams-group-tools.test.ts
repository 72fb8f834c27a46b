import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import kafkajs from 'kafkajs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { until } from '../../support/until.ts';
import { type ClusterUnderTest, startClusterUnderTest } from './cluster-under-test.ts';
import { thirdParty } from './installed.ts';
import { KafkaTools } from './kafka-tools.ts';
import { javaProgram, onlyInstalled } from './programs.ts';

const [wordCount] = onlyInstalled([javaProgram('Kafka Streams', 'WordCount')]);

describe.runIf(thirdParty.kafkaTools !== undefined && wordCount !== undefined)('kafka-streams-groups with our brokers', () => {
  const application = 'tools-app';
  let cluster: ClusterUnderTest;
  let tools: KafkaTools;
  let directory: string;
  let program: ChildProcess;
  let source: string;
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'streams-tools-'));
    tools = new KafkaTools();
    cluster = await startClusterUnderTest();
    source = await cluster.createTopic('tool-lines', 2);
    const target = await cluster.createTopic('tool-counts', 1);
    const producer = new kafkajs.Kafka({ brokers: cluster.bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING }).producer();
    await producer.connect();
    await producer.send({ topic: source, messages: [0, 1].map((partition) => ({ partition, value: 'one two' })), acks: -1 });
    await producer.disconnect();
    const args = [cluster.bootstrap, application, source, target, directory, 'group.protocol=streams'];
    program = spawn(wordCount!.command, [...wordCount!.before, ...args], { stdio: ['pipe', 'ignore', 'ignore'] });
    // The tool fails while the group does not exist. Later, it shows a lag until the program has committed the offsets of its records.
    const describeArgs = ['--bootstrap-server', cluster.bootstrap, '--describe', '--group', application];
    const hasCommitted = async () => {
      const { output } = await tools.run('streamsGroups', describeArgs);
      return [0, 1].every((partition) => new RegExp(`${source}\\s+${partition}\\s+0\\s`).test(output));
    };
    await until(hasCommitted, { forMs: 120_000 });
  }, 240_000);
  afterAll(async () => {
    program?.kill('SIGKILL');
    tools?.stop();
    await cluster?.stop();
    rmSync(directory, { recursive: true, force: true });
  });

  const tool = (...args: string[]) => tools.succeed('streamsGroups', ['--bootstrap-server', cluster.bootstrap, ...args]);

  test('lists and describes a running application', async () => {
    await until(async () => (await tool('--list', '--state')).includes('Stable'), { forMs: 30_000 });
    expect(await tool('--list')).toContain(application);
    expect(await tool('--describe', '--group', application, '--state', '--verbose')).toMatch(/Stable\s+\d+\s+\d+\s+2\s/);
    const members = await tool('--describe', '--group', application, '--members', '--verbose');
    expect(members.match(/TARGET-ACTIVE: /g)).toHaveLength(2);
    expect(await tool('--describe', '--group', application, '--offsets')).toMatch(new RegExp(`${source}\\s+0\\s+0\\s`));
  });

  test('rejects a reset while the application runs; afterwards resets its offsets, and deletes it with its internal topics', async () => {
    const reset = ['--reset-offsets', '--group', application, '--input-topic', source, '--to-earliest', '--execute'];
    expect((await tools.run('streamsGroups', ['--bootstrap-server', cluster.bootstrap, ...reset])).output).toContain('is inactive');
    program.stdin!.end();
    await once(program, 'exit');
    await until(async () => (await tool('--list', '--state')).includes('Empty'), { forMs: 60_000 });

    expect(await tool(...reset)).toMatch(new RegExp(`${source}\\s+0\\s+0`));
    await tool('--delete-offsets', '--group', application, '--input-topic', source);
    expect(await tool('--delete', '--group', application)).toContain('was successful');
    expect(await tool('--list')).not.toContain(application);
  });
});
