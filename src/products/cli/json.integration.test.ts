import type { Command } from 'commander';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { createProgram } from './program.ts';
import { type Program, runMain } from './testing.ts';
import { runInProcess } from './testing-in-process.ts';

/**
 * Commands that have no --json flag. The interactive clients have a fixed output format, `test-cluster` always prints JSON, and the others
 * print only one text.
 */
const commandsWithoutJson = ['down', 'producer', 'consumer', 'completion', 'join-token', 'backup copy', 'test-cluster'];

/**
 * Commands with their expected JSON on stdout, or their exit code and error message. The commands run in this order, because some need
 * topics and groups that earlier commands have created.
 */
const jsonCases: { args: string; input?: string; response?: object; error?: { code: number; message: string } }[] = [
  { args: 'topic create orders --partitions=2', response: { name: 'orders', partitions: 2, replicationFactor: 1 } },
  { args: 'topic create orders', error: { code: 1, message: 'TOPIC_ALREADY_EXISTS' } },
  { args: 'topic create bad/name', error: { code: 2, message: 'INVALID_TOPIC_EXCEPTION' } },
  { args: 'topic list', response: [{ name: 'orders', partitions: 2, replicationFactor: 1, records: 0, bytes: 0, internal: false }] },
  { args: 'topic describe orders', response: [{ name: 'orders' }] },
  { args: 'topic recover orders', response: { executed: false, partitions: [] } },
  { args: 'topic recover --execute', error: { code: 2, message: '--execute needs --plan' } },
  { args: 'topic copy orders copied', response: { source: 'orders', target: 'copied', copied: 0 } },
  { args: 'topic resend orders', response: { topic: 'orders', executed: false, resent: [] } },
  { args: 'topic resend orders 0:5-3', error: { code: 2, message: 'selects no dead letters' } },
  { args: 'topic copy odrers copied', error: { code: 3, message: 'Did you mean "orders"?' } },
  { args: 'topic alter copied --partitions=3', response: { name: 'copied', partitions: 3 } },
  { args: 'topic alter copied --partitions=2', error: { code: 2, message: 'INVALID_PARTITIONS' } },
  { args: 'topic alter copied --partitions=9 --dry-run', response: { partitions: 9, state: 'planned' } },
  { args: 'topic alter copied --partitions=4 --replication-factor=1', response: { partitions: 4, replicationFactor: 1, state: 'reached' } },
  { args: 'topic alter copied --replication-factor=2', error: { code: 2, message: 'INVALID_REPLICATION_FACTOR' } },
  { args: 'topic alter copied', error: { code: 2, message: 'Add --partitions or --replication-factor' } },
  { args: 'produce orders -p 0', input: 'one\n', response: { topic: 'orders', written: 1, skipped: 0 } },
  { args: 'consume orders -c 1', response: { topic: 'orders', offset: 0, value: 'one' } },
  { args: 'consume odrers -e', error: { code: 3, message: 'Did you mean "orders"?' } },
  { args: 'consume orders -e -o raw', error: { code: 2, message: '--output=raw: conflicts with --json' } },
  { args: 'tail orders -p 0 -n 1 -c 1', response: { topic: 'orders', partition: 0 } },
  { args: 'consume orders -e -p 0 -o json', response: [{ topic: 'orders', partition: 0 }] },
  { args: 'produce odrers', error: { code: 3, message: 'Did you mean "orders"?' } },
  { args: 'group reset readers --topic=orders --to-latest --execute', response: { group: 'readers', executed: true } },
  { args: 'group list', response: [{ group: 'copy-of-orders' }, { group: 'readers' }] },
  { args: 'group describe readers', response: [{ group: 'readers', offsets: [{ topic: 'orders' }, { topic: 'orders' }] }] },
  { args: 'group describe raeders', response: [], error: { code: 3, message: 'Did you mean "readers"?' } },
  { args: 'group delete-offsets readers --topic=orders', response: {} },
  { args: 'group delete readers', response: { deleted: ['readers'] } },
  { args: 'config set topic orders retention.ms=7d', response: { topic: 'orders', changed: { 'retention.ms': '604800000' } } },
  { args: 'config set topic orders retention.ms=1GiB', error: { code: 2, message: 'or a value such as 30s, 12h, 7d' } },
  { args: 'config describe topic orders', response: [{ name: 'retention.ms', value: '604800000' }] },
  { args: 'transaction list', response: [{ transactionalId: 'copy-of-orders', open: false }] },
  { args: 'transaction describe copy-of-orders', response: { open: false, partitions: [] } },
  { args: 'transaction find-hanging', response: { hanging: [], unchecked: [] } },
  { args: 'transaction abort copy-of-odrers', error: { code: 3, message: 'Did you mean "copy-of-orders"?' } },
  { args: 'transaction abort --topic=orders', error: { code: 2, message: '--partition and --start-offset' } },
  { args: 'config unset topic orders retention.ms', response: { changed: { 'retention.ms': null } } },
  { args: 'config set topic orders retenton.ms=1', error: { code: 2, message: 'Did you mean "retention.ms"?' } },
  { args: 'quorum describe', response: { leader: 1 } },
  { args: 'quorum recover --data=./missing', error: { code: 1, message: 'not the data directory of a broker' } },
  { args: 'graduate ./missing', error: { code: 2, message: 'contains no data directory of a broker' } },
  { args: 'adopt ./missing', error: { code: 2, message: 'contains no data directory of a broker' } },
  { args: 'cluster retire 9', error: { code: 3, message: 'broker 9' } },
  { args: 'cluster retire 1', error: { code: 2, message: 'No broker would stay' } },
  { args: 'cluster retire 1 --cancel', response: { state: 'none' } },
  { args: 'cluster balance --dry-run', response: { state: 'planned', remainingBytes: 0, brokers: [{ brokerId: 1 }] } },
  { args: 'cluster balance --throttle=fast', error: { code: 2, message: '--throttle=fast: must be a positive size' } },
  { args: 'cluster balance --throttle=1MiB/s', response: { state: 'reached', throttledRate: 1024 * 1024 } },
  { args: 'cluster status', response: { brokers: [{ id: 1, state: 'running', role: 'controller' }], retired: [] } },
  { args: 'cluster check-shrink --from=3 --to=2', response: { from: 3, to: 2 } },
  { args: 'cluster check-shrink --from=3 --to=1', error: { code: 1, message: 'not retired: 1. Run `cluster retire 1` first.' } },
  { args: 'cluster check-shrink --from=1 --to=1', error: { code: 1, message: 'not retired: 1.' } },
  { args: 'cluster certificates kafka:9092', error: { code: 2, message: 'without ports' } },
  { args: 'cluster rotate-ca', error: { code: 2, message: 'needs TLS and the login of an admin' } },
  { args: 'user add alice', response: { user: 'alice', created: true } },
  { args: 'user list', response: [{ user: 'alice' }] },
  { args: 'user remove alice', response: { removed: ['alice'] } },
  { args: 'acl add --user=alice --allow=read --topic=orders', error: { code: 1, message: 'SECURITY_DISABLED' } },
  { args: 'acl list', error: { code: 1, message: 'SECURITY_DISABLED' } },
  { args: 'acl remove --user=alice', error: { code: 1, message: 'SECURITY_DISABLED' } },
  { args: 'acl check alice read --topic=orders', response: { allowed: true } },
  { args: 'quota set request_percentage=50 --user=alice', response: { clients: { user: 'alice' }, changed: { request_percentage: 50 } } },
  { args: 'quota list', response: [{ clients: { user: 'alice' }, quotas: { request_percentage: 50 } }] },
  { args: 'quota remove --user=alice', response: { changed: { request_percentage: null } } },
  { args: 'schema list', response: [] },
  { args: 'schema register names', input: '"string"', response: { subject: 'names', version: 1, id: 1, created: true, imports: [] } },
  { args: 'schema check names missing.avsc', error: { code: 2, message: 'Cannot read missing.avsc (ENOENT).' } },
  { args: 'schema get names', response: { id: 1, schema: '"string"' } },
  { args: 'schema config names --compatibility=full', response: { subject: 'names', compatibility: 'FULL' } },
  { args: 'schema delete names', response: { subject: 'names', deleted: [1], permanent: false } },
  { args: 'schema import ftp://registry', error: { code: 2, message: 'not the address of a schema registry' } },
  { args: 'schema takeover --yes', response: { takenOver: true } },
  { args: 'topic list --names', response: ['copied', 'orders'] },
  { args: 'topic list --names --internal', response: ['__consumer_offsets', '__transaction_state', '_schemas', 'copied', 'orders'] },
  { args: 'topic describe', response: [{ name: 'copied' }, { name: 'orders', records: 1 }] },
  { args: 'topic describe _schemas', response: [{ name: '_schemas' }] },
  { args: 'topic empty _schemas', error: { code: 2, message: 'is an internal topic' } },
  { args: 'topic empty orders', response: { name: 'orders', deleted: 1 } },
  { args: 'topic describe orders', response: [{ records: 0, partitions: [{ earliestOffset: 1, latestOffset: 1 }, { latestOffset: 0 }] }] },
  { args: 'backup status', error: { code: 3, message: 'Start all brokers with --bucket' } },
  { args: 'backup verify', error: { code: 2, message: '--bucket is missing' } },
  { args: 'restore', error: { code: 2, message: '--bucket is missing' } },
  { args: 'doctor', response: { healthy: true } },
  { args: 'topic delete orders', response: { deleted: ['orders'] } },
];

describe('the --json flag of all commands', { timeout: 60_000 }, () => {
  let broker: Program;

  beforeAll(async () => {
    broker = runMain([
      'broker',
      '--id=1',
      '--port=0',
      '--memory',
      '--log-level=silent',
      '--config=transaction.state.log.num.partitions=1',
      '--json',
    ]);
    await broker.until('\n');
    vi.stubEnv('KAFKA_BOOTSTRAP_SERVERS', JSON.parse(broker.output).address);
    vi.stubEnv('KAFKA_LITE_NEW_PASSWORD', 'secret');
  }, 60_000);
  afterAll(async () => {
    vi.unstubAllEnvs();
    broker.signal('SIGKILL');
    await broker.ended;
  });

  test('broker --json prints the address of the broker as JSON', () => {
    expect(JSON.parse(broker.output)).toEqual({
      id: 1,
      port: expect.any(Number),
      address: expect.stringMatching(/^localhost:\d+$/),
      ready: true,
    });
  });

  test('every command that prints a result supports --json', () => {
    const leaves = listSubcommands(createProgram(undefined, () => {}));
    const supporting = leaves.filter(({ command }) => command.options.some(({ long }) => long === '--json')).map(({ name }) => name);
    expect(supporting).toEqual(leaves.map(({ name }) => name).filter((name) => !commandsWithoutJson.includes(name)));
    // test/end-to-end has the tests of `explore`.
    const tested = ['up', 'broker', 'gateway', 'explore', ...jsonCases.map(({ args }) => args)];
    expect(supporting.filter((name) => !tested.some((args) => `${args} `.startsWith(`${name} `)))).toEqual([]);
  });

  test.each(jsonCases)(
    'the command "$args --json" prints JSON on stdout, or an error on stderr',
    async ({ args, input, response, error }) => {
      const tested = [...args.split(' '), '--json'];
      const { code, output, errors } = input === undefined ? await runInProcess(tested) : await inChildProcess(tested, input);

      if (error !== undefined) {
        expect({ code, output }).toEqual({ code: error.code, output: response === undefined ? '' : `${JSON.stringify(response)}\n` });
        expect(errors).toMatch(/^error: [^\n]+\n$/);
        expect(errors).toContain(error.message);
        return;
      }
      expect(code, errors).toBe(0);
      // `-o json` prints an array on several lines.
      if (!args.endsWith('-o json')) expect(output).toMatch(/^[^\n]+\n$/);
      expect(JSON.parse(output)).toMatchObject(response!);
    },
  );

  test('`topic empty` rejects a compacted topic, and suggests commands that work instead', async () => {
    await runInProcess(['topic', 'create', 'prices', '--config=cleanup.policy=compact', '--config=segment.bytes=1GiB']);

    const { code, errors } = await runInProcess(['topic', 'empty', 'prices']);

    expect({ code, errors }).toEqual({ code: 2, errors: expect.stringContaining('prices is compacted') });
    const steps = [...errors.matchAll(/^ {2}kafka-lite-cluster (.*)/gm)].map(([, step]) => step!.split(' '));
    expect(steps).toHaveLength(3);
    for (const step of steps) expect(await runInProcess(step)).toMatchObject({ code: 0 });
  });
});

async function inChildProcess(args: readonly string[], input: string) {
  const program = runMain(args);
  program.type(input);
  program.endInput();
  const code = await program.ended;
  return { code, output: program.output, errors: program.errors };
}

function listSubcommands(command: Command, path: readonly string[] = []): { name: string; command: Command }[] {
  if (command.commands.length === 0) return [{ name: path.join(' '), command }];
  return command.commands.flatMap((each) => listSubcommands(each, [...path, each.name()]));
}
