import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { partitionForRecordKey } from '#client';
import { codeBlocksOf } from '../../support/pages.ts';
import { run, runSuccessfully } from '../../support/processes.ts';
import { type ClusterUnderTest, startClusterUnderTest } from './cluster-under-test.ts';
import { thirdParty } from './installed.ts';
import { mainClasses } from './kafka-tools.ts';

const root = join(import.meta.dirname, '..', '..', '..');
/** Returns the programs on a documentation page, each with the heading above it. */
const programsOf = (page: string) => {
  const text = readFileSync(join(root, page), 'utf8');
  return codeBlocksOf(page).map(({ line, language, code }) => {
    const above = text.split('\n').slice(0, line).join('\n');
    return {
      heading: above
        .match(/^#+ .*$/gm)!
        .at(-1)!
        .replace(/^#+ /, ''),
      language,
      code,
    };
  });
};
// A block of text shows output.
const programs = programsOf('docs/clients.md').filter(({ language }) => language !== 'text');

/** The scripts that Apache Kafka ships next to its jars. */
const scripts = {
  'kafka-topics.sh': mainClasses.topics,
  'kafka-console-producer.sh': mainClasses.consoleProducer,
  'kafka-console-consumer.sh': mainClasses.consoleConsumer,
  'kafka-consumer-groups.sh': mainClasses.consumerGroups,
  'kafka-configs.sh': mainClasses.configs,
};

describe('the programs in docs/clients.md', () => {
  let cluster: ClusterUnderTest;
  let directory: string;

  beforeAll(async () => {
    cluster = await startClusterUnderTest();
    directory = mkdtempSync(join(tmpdir(), 'snippets-'));
    mkdirSync(join(directory, 'go'));
    mkdirSync(join(directory, 'bin'));
    for (const [name, mainClass] of Object.entries(scripts)) {
      const options = '-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dorg.slf4j.simpleLogger.defaultLogLevel=error';
      writeFileSync(join(directory, 'bin', name), `#!/bin/sh\nexec java ${options} -cp '${thirdParty.kafkaTools}/*' ${mainClass} "$@"\n`, {
        mode: 0o755,
      });
    }
    const own = `#!/bin/sh\nexec "${process.execPath}" "${join(root, 'kafka-lite-cluster')}" "$@"\n`;
    writeFileSync(join(directory, 'bin', 'kafka-lite-cluster'), own, { mode: 0o755 });
    symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
  });
  afterAll(async () => {
    await cluster?.stop();
    rmSync(directory, { recursive: true, force: true });
  });

  /** Builds the command for a program. Undefined if a dependency is not installed. */
  function commandFor(language: string, code: string): { command: string; args: string[]; cwd?: string } | undefined {
    const file = (name: string) => {
      const path = join(directory, name);
      writeFileSync(path, code);
      return path;
    };
    switch (language) {
      case 'sh': {
        if (code.includes('kcat') && thirdParty.kcat === undefined) return undefined;
        if (/kafka-\w+\.sh/.test(code) && thirdParty.kafkaTools === undefined) return undefined;
        const own = `"${process.execPath}" "${join(root, 'kafka-lite-cluster')}"`;
        const script = `PATH="${directory}/bin:$PATH"\n${code.replaceAll(/(?:\.\/|npx )kafka-lite-cluster/g, own)}`;
        return { command: 'bash', args: ['-e', '-o', 'pipefail', '-c', script] };
      }
      case 'js':
        return { command: process.execPath, args: [file('program.mjs')] };
      case 'python':
        return thirdParty.python === undefined ? undefined : { command: thirdParty.python, args: [file('program.py')] };
      case 'java':
        return thirdParty.kafkaTools === undefined
          ? undefined
          : { command: 'java', args: ['-cp', `${thirdParty.kafkaTools}/*`, file('Orders.java')] };
      case 'go':
        return thirdParty.franz === undefined
          ? undefined
          : { command: 'go', args: ['run', file('go/main.go')], cwd: join(import.meta.dirname, 'go') };
      default:
        throw new Error(`the test cannot run a program in the language "${language}"`);
    }
  }

  test.for(programs)(
    'the documented program under the heading "$heading" runs ($language)',
    { timeout: 120_000 },
    async ({ language, code, heading }, { skip }) => {
      // The programs must run in the order of the page, because the first one creates the topic.
      const found = commandFor(language, code.replaceAll('localhost:8080', cluster.bootstrap.split(',')[0]!));
      if (found === undefined) return skip('a dependency is not installed: npm run test:install');

      const printed = await runSuccessfully(found.command, found.args, {
        timeoutMs: 90_000,
        ...(found.cwd === undefined ? {} : { cwd: found.cwd }),
      });

      const expectedOutput = code.startsWith('kafka-configs.sh') ? 'Completed updating config' : 'order-1 paid';
      if (heading !== 'Examples') expect(printed).toContain(expectedOutput);
    },
  );

  describe('with a record that has no key', () => {
    const topic = 'written-by-curl';
    beforeAll(async () => {
      await cluster.createTopic(topic, 1);
      const address = cluster.bootstrap.split(',')[0]!;
      const body = JSON.stringify({ topic, partition: 0, message: 'by curl' });
      await runSuccessfully('curl', ['-fsS', `http://${address}/produce`, '-d', body]);
    });

    test.for(programs.filter(({ language }) => language !== 'sh'))(
      'the documented program under the heading "$heading" reads a record without a key ($language)',
      { timeout: 120_000 },
      async ({ language, code }, { skip }) => {
        const onTopic = code.replaceAll(/(['"])orders\1/g, `$1${topic}$1`).replaceAll('localhost:8080', cluster.bootstrap.split(',')[0]!);
        const found = commandFor(language, onTopic);
        if (found === undefined) return skip('a dependency is not installed: npm run test:install');

        const printed = await runSuccessfully(found.command, found.args, {
          timeoutMs: 90_000,
          ...(found.cwd === undefined ? {} : { cwd: found.cwd }),
        });

        expect(printed).toContain('by curl');
      },
    );
  });

  test.runIf(thirdParty.kcat !== undefined)(
    'librdkafka chooses the same partition for a key as the other clients, if it is configured to',
    async () => {
      const write = async (key: string, ...flags: string[]) => {
        const args = ['-P', '-b', cluster.bootstrap, '-t', 'orders', '-K', ':', ...flags];
        await runSuccessfully('kcat', args, { input: `${key}:by kcat` });
        const format = ['-C', '-b', cluster.bootstrap, '-t', 'orders', '-o', 'beginning', '-e', '-q', '-f', '%k %p\\n'];
        const lines = (await runSuccessfully('kcat', format)).split('\n').filter((line) => line.startsWith(`${key} `));
        return lines.map((line) => Number(line.split(' ')[1]));
      };
      const keys = ['order-2', 'order-3', 'order-4', 'order-5', 'order-6'];

      const written = await Promise.all(keys.map((key) => write(key, '-X', 'partitioner=murmur2_random')));
      const untold = await Promise.all(keys.map((key) => write(`${key}+`)));

      expect(written.map(([partition]) => partition)).toEqual(keys.map((key) => partitionForRecordKey(Buffer.from(key), 3)));
      expect(untold.map(([partition]) => partition)).not.toEqual(keys.map((key) => partitionForRecordKey(Buffer.from(`${key}+`), 3)));
    },
  );

  test('the Go test suite in docs/migration.md starts its own cluster', { timeout: 120_000 }, async ({ skip }) => {
    if (thirdParty.franz === undefined) return skip('a dependency is not installed: npm run test:install');
    const file = join(directory, 'orders_test.go');
    writeFileSync(file, codeBlocksOf('docs/migration.md').find(({ language }) => language === 'go')!.code);
    const env = { PATH: `${join(directory, 'bin')}:${process.env['PATH']}` };

    // Run the test suite in the Go module test/compatibility/clients/go, which contains its dependencies.
    const { stdout, stderr } = await run('go', ['test', '-v', file], { timeoutMs: 90_000, cwd: join(import.meta.dirname, 'go'), env });

    expect(stdout + stderr).toMatch(/\nPASS\n/);
  });

  test('docs/clients.md contains a program for every client that these tests use', () => {
    expect(programs.map(({ heading }) => heading)).toEqual(
      expect.arrayContaining(['kafkajs', '@platformatic/kafka', 'Java', 'Python', 'Go', "Kafka's own tools", 'kcat', 'Without a client']),
    );
  });
});
