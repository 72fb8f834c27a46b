import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { type Program, runMain, runMainInTerminal } from './testing.ts';
import { runInProcess } from './testing-in-process.ts';

let broker: Program;
let server: string;

const argsOf = (command: string) => [...command.split(' '), '-b', server];
const run = (command: string) => runInProcess(argsOf(command));

async function runWithInput(command: string, input: string): Promise<Program> {
  const program = runMain(argsOf(command));
  program.process.stdin!.end(input);
  expect(await program.ended, program.errors).toBe(0);
  return program;
}

async function answer(command: string, typed: string, meanwhile?: () => Promise<unknown>): Promise<{ code: unknown; screen: string }> {
  const program = runMainInTerminal(argsOf(command));
  await program.until('[y/N]');
  await meanwhile?.();
  program.type(typed);
  return { code: await program.ended, screen: program.output };
}

beforeAll(async () => {
  const settings = ['authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer', 'super.users=User:ANONYMOUS'];
  broker = runMain([
    'broker',
    '--id=1',
    '--port=0',
    '--memory',
    '--log-level=silent',
    '--json',
    ...settings.map((each) => `--config=${each}`),
  ]);
  await broker.until('\n');
  server = JSON.parse(broker.output).address;
  vi.stubEnv('KAFKA_LITE_NEW_PASSWORD', 'secret');
  for (const command of [
    'topic create orders --partitions=2',
    'group reset readers --topic=orders --to-earliest --execute',
    'user add alice',
    'acl add --user=alice --allow=read --topic=orders',
    'quota set producer_byte_rate=1MiB --user=alice',
  ])
    expect(await run(command)).toMatchObject({ code: 0 });
  await runWithInput('produce orders', 'one\ntwo\nthree\n');
  await runWithInput('schema register names', '"string"');
}, 60_000);
afterAll(async () => {
  vi.unstubAllEnvs();
  broker.signal('SIGKILL');
  await broker.ended;
});

/** Prints the committed offsets. */
const plan = 'group reset readers --all-topics --to-current';

test.each([
  { command: 'topic delete orders', loss: 'topic orders: 2 partitions, up to 3 records', check: 'topic list' },
  { command: 'topic empty orders', loss: 'all records of topic orders: up to 3 records', check: 'topic list' },
  { command: 'config set topic orders retention.ms=30', loss: 'up to 3 records of topic orders', check: 'config describe topic orders' },
  {
    command: 'config set broker default log.retention.ms=30',
    loss: 'up to 3 records of topic orders',
    check: 'config describe broker default',
  },
  {
    command: 'config set broker default log.retention.total.size=10B',
    loss: 'the oldest records of the largest topics on broker 1',
    check: 'config describe broker default',
  },
  { command: 'group delete readers', loss: 'group readers with its committed offsets', check: plan },
  { command: 'group delete-offsets readers --all-topics', loss: 'for 2 partitions of orders', check: plan },
  { command: 'schema delete names', loss: 'version 1 of names', check: 'schema list' },
  { command: 'user remove alice --with-access', loss: 'alice: allow read on topic orders', check: 'user list' },
  { command: 'acl remove --user=alice', loss: 'alice: allow read on topic orders', check: 'acl list' },
  { command: 'quota remove --user=alice', loss: 'the quota producer_byte_rate of user alice', check: 'quota list' },
])(
  'on a terminal, $command says what it deletes, and changes nothing after Enter',
  { timeout: 60_000 },
  async ({ command, loss, check }) => {
    const before = await run(check);

    const { code, screen } = await answer(command, '\r');

    expect(screen).toContain(loss);
    expect(screen).toContain('Nothing changed.');
    expect(code).toBe(1);
    expect(await run(check)).toEqual({ ...before, code: 0 });
  },
);

test('`topic empty` deletes the records that existed before its confirmation prompt, but not those that arrive later', {
  timeout: 60_000,
}, async () => {
  await run('topic create late --partitions=1');
  await runWithInput('produce late', 'before\n');

  const result = await answer('topic empty late', 'y\r', () => runWithInput('produce late', 'during the question\n'));

  expect(result).toMatchObject({ code: 0, screen: expect.stringContaining('Deleted up to 1 record of late.') });

  expect((await run('consume late -e')).output).toBe('during the question\n');
});

test.each(['delete', 'empty'])(
  '`topic %s` spares a topic that replaces the shown one during the question',
  {
    timeout: 60_000,
  },
  async (verb) => {
    await run(`topic create replaced-${verb}`);
    await runWithInput(`produce replaced-${verb}`, 'old\n');

    const result = await answer(`topic ${verb} replaced-${verb}`, 'y\r', async () => {
      await run(`topic delete replaced-${verb}`);
      await run(`topic create replaced-${verb}`);
      await runWithInput(`produce replaced-${verb}`, 'new\n');
    });

    expect(result).toMatchObject({ code: 1, screen: expect.stringContaining('was created while this command waited') });
    expect((await run(`consume replaced-${verb} -e`)).output).toBe('new\n');
  },
);

test.each([
  { flags: ['--yes'], options: {}, because: 'it has --yes' },
  { flags: [], options: { input: '/dev/null' }, because: 'stdin is no terminal' },
])('topic delete does not ask for confirmation if $because', { timeout: 60_000 }, async ({ flags, options }) => {
  await run('topic create doomed');

  const program = runMainInTerminal([...argsOf('topic delete doomed'), ...flags], options);

  expect(await program.ended).toBe(0);
  expect(program.output.trim()).toBe('Deleted doomed.');
});

test('schema register warns if the subject is the name of a topic', { timeout: 60_000 }, async () => {
  expect((await runWithInput('schema register orders', '"string"')).errors).toContain('use --topic=orders');
  expect((await runWithInput('schema register invoices', '"string"')).errors).toBe('');
});
