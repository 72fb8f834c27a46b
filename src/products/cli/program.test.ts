import { expect, onTestFinished, test, vi } from 'vitest';
import { runInProcess } from './testing-in-process.ts';

test.each([
  'up',
  'broker',
  'producer',
  'consumer',
  'topic',
  'topic describe',
  'topic create',
  'quorum describe',
  'group',
  'group describe',
  'group reset',
])('%s --help shows examples and exit codes', async (command) => {
  const { code, output, errors } = await runInProcess([...command.split(' '), '--help']);

  expect(code).toBe(0);
  expect(output).toContain('Examples');
  expect(output).toContain(`kafka-lite-cluster ${command}`);
  expect(output).toContain('Exit codes:');
  expect(errors).toBe('');
});

test.each([
  ['down', ['0', '1', '2', '4', '130', '143']],
  ['up', ['0', '1', '2', '4', '126', '127', '130', '143', 'N']],
  ['broker', ['0', '1', '2', '130', '143']],
  ['producer', ['0', '1', '2', '3', '4', '130', '143']],
  ['topic create', ['0', '1', '2', '3', '4', '130', '143']],
  ['doctor', ['0', '1', '2', '130', '143']],
])('%s --help lists the exit codes of the command', async (command, codes) => {
  const { output } = await runInProcess([...command.split(' '), '--help']);

  const [, lines] = output.split('Exit codes:\n');
  expect([...lines!.matchAll(/^ {2}(\w+) +\S/gm)].map(([, code]) => code)).toEqual(codes);
});

test('--version prints the version and nothing else', async () => {
  expect((await runInProcess(['--version'])).output).toMatch(/^\d+\.\d+\.\d+\n$/);
});

test('without arguments, the program shows the commands for a new user first, and the interactive clients last', async () => {
  const { output } = await runInProcess([]);

  expect(output).toMatch(/show this help\n\nStart here:\n {2}up .*\nOther commands:\n\* completion .*\n {2}help /s);
  expect(output).toMatch(/\nInteractive clients:\n {2}producer .*\n {2}consumer [^:]*\n\nFlags for connecting/s);
  expect(output).not.toContain('test-cluster');
});

test('only the main help lists the connection flags, and the help of each command refers to the main help', async () => {
  const { output } = await runInProcess(['produce', '--help']);

  expect(output).not.toMatch(/--bootstrap-server/);
  expect(output).toMatch(/\nTo connect to a cluster, .* kafka-lite-cluster --help\n/);
  expect((await runInProcess(['--help'])).output).toMatch(/--bootstrap-server <.*--command-config </s);
});

test('help COMMAND shows the help of subcommands too', async () => {
  for (const command of [['topic', 'create'], ['up'], []])
    expect(await runInProcess(['help', ...command])).toEqual(await runInProcess([...command, '--help']));
});

test.each([
  { args: ['help', 'topc'], error: "unknown command 'topc'\n(Did you mean topic?)" },
  { args: ['help', 'topic', 'lst'], error: "unknown command 'lst'\n(Did you mean list?)" },
  { args: ['brokr'], error: 'Did you mean broker?' },
  { args: ['broker', '--prot=1'], error: "unknown option '--prot'\n(Did you mean --port?)" },
  { args: ['up', '--conut', '3'], error: 'Did you mean --count?' },
  { args: ['up', '--conut=3'], error: 'Did you mean --count?' },
  { args: ['topic', 'create', 'orders', '--partitons=3'], error: 'Did you mean --partitions?' },
  { args: ['produce', '--bootstrap-sever=a:1'], error: 'Did you mean --bootstrap-server?' },
  { args: ['up', '--brokers=3'], error: 'use --count' },
  { args: ['up', '--brokers', '3'], error: 'use --count' },
  {
    args: ['up', '--config', 'num.partition=3'],
    error: '--config=num.partition=3: unknown broker setting. Did you mean num.partitions?\n',
  },
  { args: ['up', '--config=num.partition=3', '--', 'true'], error: 'Did you mean num.partitions?' },
  { args: ['broker', '--id=1', '--port=0', '--config', 'num.partition=3'], error: 'Did you mean num.partitions?' },
  { args: ['topic', 'create', '-b', 'localhost:1', '-orders'], error: 'to use it as a name, write: -- -orders)' },
  { args: ['-b', 'localhost:1', 'topic', 'list'], error: 'kafka-lite-cluster topic list --bootstrap-server=localhost:1' },
  { args: ['--secure', 'broker', '--id=1'], error: 'Write --secure and other flags after the command: kafka-lite-cluster broker' },
  { args: ['acl', 'add', 'alice', '--producer'], error: 'Write the user as --user=alice' },
  { args: ['user', 'add', 'bob', '--password=x'], error: 'Use --password-file=FILE' },
  { args: ['user', 'passwd', 'bob'], error: 'kafka-lite-cluster user add bob' },
  { args: ['user', 'delete', 'bob'], error: 'kafka-lite-cluster user remove bob' },
  { args: ['produce'], error: 'kafka-lite-cluster produce TOPIC' },
  { args: ['tail'], error: 'kafka-lite-cluster tail TOPIC' },
  { args: ['broker', '--id=1'], error: '--port is missing' },
  { args: ['cluster', 'retire', '2147483648'], error: 'must be an integer from 0 to 2147483647' },
  { args: ['broker', '--id=one', '--port=8080'], error: '--id=one: must be an integer' },
  { args: ['topic', 'list', '--meta=localhost:1'], error: "unknown option '--meta'\nName the brokers with --bootstrap-server" },
  { args: ['producer', '--meta='], error: '--meta=: not an address' },
  { args: ['consumer', '--meta=nowhere'], error: '--meta=nowhere: not an address' },
  {
    args: ['consumer', '--meta=localhost:1', '--group=readers'],
    error: 'kafka-lite-cluster consume TOPIC --group=readers --bootstrap-server=localhost:1\n(see --help)',
  },
  { args: ['up', '--count=0'], error: '--count=0' },
  { args: ['up', 'npm', 'test'], error: 'kafka-lite-cluster up -- npm test' },
  { args: ['up', 'npm', '--', 'test'], error: 'kafka-lite-cluster up -- npm test' },
  { args: ['up', '--count=1', '--'], error: 'A command is missing after --' },
])('the command $args exits with code 2 and explains the error', async ({ args, error }) => {
  const { code, output, errors } = await runInProcess(args);

  expect(code).toBe(2);
  expect(errors).toContain(error);
  expect(output).toBe('');
});

test('an interactive client with client settings and no address asks for --meta, which is its only flag for an address', async () => {
  vi.stubEnv('KAFKA_SECURITY_PROTOCOL', 'PLAINTEXT');
  onTestFinished(() => void vi.unstubAllEnvs());

  expect(await runInProcess(['producer'])).toMatchObject({ code: 2, errors: expect.stringContaining('error: --meta is missing.') });
});
