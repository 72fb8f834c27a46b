import { describe, expect, test, vi } from 'vitest';
import { parse } from 'yaml';
import { runConsoleBlock } from '../support/console-block.ts';
import { explore, relay, startExploring } from '../support/explore-command.ts';
import { codeBlocksOf } from '../support/pages.ts';

vi.setConfig({ testTimeout: 180_000 });

const passed = { code: 0, stdout: expect.stringMatching(/^The service passed with /), leftovers: [] };

describe('a correct service', () => {
  test('with the init file of docs/explore.md, explore prints the documented summary', { timeout: 400_000 }, async () => {
    const blocks = codeBlocksOf('docs/explore.md');
    const init = parse(blocks.find(({ language }) => language === 'yaml')!.code) as object;

    await runConsoleBlock(blocks.find(({ language }) => language === 'console')!.code, async (command) => {
      expect(command).toMatch(/^kafka-lite-cluster explore --init billing.yaml -- /);
      return (await explore(relay(), { init })).stdout;
    });
  });

  test('a correct service passes, and explore prints a line for each fault and a summary', async () => {
    const result = await explore(relay(), { flags: ['--skip=duplicate,restart:orders#2'] });

    expect(result).toMatchObject(passed);
    const [first, ...progress] = result.stderr.trim().split('\n');
    expect(first).toBe('Running the service twice without faults.');
    expect(progress.map((line) => line.split(' ')[0])).toEqual(progress.map((_, index) => `${index + 1}/${progress.length}`));
    expect(result.stdout).toContain(
      `The service passed with ${progress.length} faults, judged only by the records of invoices:\n  restart:orders#1\n`,
    );
    expect(result.stdout).toContain('No database was compared');
    expect(result.stdout).toContain('  crash:invoices#1, but explore skipped the session timeout\n');
    expect(result.stdout).toContain('\nNot tried: restart:orders#2, duplicate, ');
  });

  test('explore restarts a service that exits after a failed write', async () => {
    expect(await explore(relay('exits-on-error'), { flags: ['--fault=failed-write:invoices#2'] })).toMatchObject(passed);
  });

  test.each(['"$@"; true', '"$@" > /dev/null 2>&1; true'])(
    'explore stops and restarts a service that runs inside sh -c %s',
    async (script) => {
      expect(await explore(['sh', '-c', script, 'sh', ...relay()], { flags: ['--fault=restart:orders#1'] })).toMatchObject(passed);
    },
  );

  test('a service passes even if it writes a status record at each start', async () => {
    expect(await explore(relay('greets'), { flags: ['--fault=restart:orders#1'] })).toMatchObject(passed);
  });

  test('a service passes even if it exits while it is joining its consumer group', async () => {
    expect(await explore(relay('leaves-pending-member'), { flags: ['--fault=restart:orders#1'] })).toMatchObject(passed);
  });

  test('explore kills a service that ignores SIGTERM', async () => {
    const result = await explore(relay('ignores-sigterm'), { flags: ['--fault=restart:orders#1'] });

    expect(result).toMatchObject(passed);
    expect(result.stderr).toContain('The service has not ended 10 s after SIGTERM, so each stop kills it.\n');
  });

  test('explore --json reports that a correct service passes on a cluster of three brokers', async () => {
    const { code, stdout } = await explore(relay(), { flags: ['--count=3', '--fault=redelivery:orders-0@0', '--json'] });

    expect({ code, ...JSON.parse(stdout) }).toMatchObject({ code: 0, passed: true, survived: ['redelivery:orders-0@0'], notTried: [] });
  });

  test('a fault with a mistyped topic is a usage error', async () => {
    const { code, stderr } = await explore(relay(), { flags: ['--fault=failed-write:typo#1'] });

    expect(code).toBe(2);
    expect(stderr).toContain(
      'error: --fault="failed-write:typo#1": the run without faults has no such record. It has failed-write:invoices#1,',
    );
  });

  test.each([
    { flag: '--ignore=value.tyme', error: '--ignore=value.tyme: the results have no such topic or field.' },
    { flag: '--input=curll', error: 'The command of --input has failed: it exits with code 127.' },
  ])('$flag is a usage error', async ({ flag, error }) => {
    expect(await explore(relay(), { flags: [flag] })).toMatchObject({ code: 2, stderr: expect.stringContaining(error) });
  });

  test('a service does not pass if no fault can be tried', async () => {
    const { code, stdout } = await explore(relay(), { flags: ['--fault=database-outage:orders#1'] });

    expect(code).toBe(1);
    expect(stdout).toMatch(/^No fault could be judged.*\n.*the explorer sees no database: use --database/);
  });

  test('a service may take more than a minute to start', async () => {
    const script = 'mkdir started 2> /dev/null && sleep 65; exec "$@"';

    const result = await explore(['sh', '-c', script, 'sh', ...relay()], { flags: ['--fault=restart:orders#1'] });

    expect(result).toMatchObject(passed);
    expect(result.stderr).toContain('Still waiting. The service has not fetched from orders.');
  });

  test('a service that consumes nothing gets faults, even if its input is ready long before it starts', async () => {
    const script = 'mkdir started 2> /dev/null && sleep 20; exec "$@"';
    const flags = ['--input=echo tea > $KAFKA_STATE_DIR/outbox', '--fault=retriable-error:invoices#1'];

    const result = await explore(['sh', '-c', script, 'sh', ...relay('reads-outbox')], { init: { topics: { invoices: 1 } }, flags });

    expect(result).toMatchObject(passed);
  });

  test('a status record in the output topic is ignored, but the other records there are compared', async () => {
    const { stdout } = await explore(relay('greets-in-output', 'swallows-errors'), {
      flags: ['--skip=redelivery,duplicate,session-expiry'],
    });

    expect(stdout).toMatch(
      /^The service passes without faults, but fails if a write fails, and the service is restarted:.*invoices lacks: "ann: invoice for tea"\n/s,
    );
  });

  test('events with Avro are compared field by field', async () => {
    const fields = [
      { name: 'order', type: 'string' },
      { name: 'at', type: 'long' },
    ];
    const init = {
      schemas: { 'invoices-value': { schema: { type: 'record', name: 'Invoice', fields } } },
      topics: { invoices: 1, orders: { records: ['tea'] } },
    };

    const result = await explore(relay('stamps-avro'), { init, flags: ['--fault=redelivery:orders-0@0'] });

    expect(result).toMatchObject(passed);
    expect(result.stdout).toContain('Not compared: value.at in invoices.');
  });

  test('a row that is booked twice shows in the dump, although the output is right', async () => {
    const flags = ['--reset=: > rows', '--dump=cat rows', '--timeout=1s', '--fault=duplicate:orders#2'];

    const { code, stdout } = await explore(relay('books'), { flags });

    expect(stdout).toContain('  the database also has: "milk"\n');
    expect(code).toBe(1);
  });

  test.each([
    { flags: ['--reset=echo no table >&2; exit 3'], error: 'The command of --reset has failed: it exits with code 3.\n  no table\n' },
    { flags: ['--dump=true'], error: '--dump has printed nothing.' },
    { flags: ['--input=echo refused; false', '--start-timeout=5s'], error: 'The command of --input has failed' },
  ])('with $flags, nothing is explored, and the error says why', async ({ flags, error }) => {
    expect(await explore(relay(), { flags })).toMatchObject({ code: 1, stdout: expect.stringContaining(error), leftovers: [] });
  });

  test('explore encodes the input of a service with the schema from the init file', async () => {
    const schemas = { 'orders-value': { schema: { type: 'record', name: 'Order', fields: [{ name: 'item', type: 'string' }] } } };
    const topics = { orders: { records: [{ key: 'ann', value: { item: 'tea' } }] }, invoices: 1 };

    const { stdout } = await explore(relay('swallows-errors'), { init: { schemas, topics }, flags: ['--fault=failed-write:invoices#1'] });

    expect(stdout).toContain(`invoices lacks: "ann: 0x${Buffer.from('invoice for \0\0\0\0\x01\x06tea').toString('hex')}"`);
  });

  test('a service may reorder the records of a key if their input comes from several partitions', async () => {
    const records = [0, 1].map((partition) => ({ partition, key: `customer-${partition}`, value: `order-${partition}` }));
    const init = { topics: { orders: { partitions: 2, records }, invoices: 1 } };

    expect(await explore(relay('one-key'), { init, flags: ['--fault=late-partition:orders-0'] })).toMatchObject(passed);
  });
});

describe.each([
  { habit: 'stamps-json', ignored: 'value.id, value.created.at' },
  { habit: 'stamps-text', ignored: 'value.0, value.2' },
] as const)('output with random ids and times ($habit)', ({ habit, ignored }) => {
  test('passes', async () => {
    const result = await explore(relay(habit), { flags: ['--fault=restart:orders#1'] });

    expect(result).toMatchObject(passed);
    expect(result.stderr).toContain(`Ignoring what differs between these runs in invoices: ${ignored}.\n`);
  });

  test('a repeat that differs only in these fields is hidden', async () => {
    expect(await explore(relay(habit), { flags: ['--fault=redelivery:orders-0@0'] })).toMatchObject(passed);
  });

  test('explore shows which record is lost, although the output has random ids and times', async () => {
    const { stdout } = await explore(relay(habit, 'swallows-errors'), { flags: ['--fault=failed-write:invoices#2'] });

    expect(stdout).toMatch(/^ {2}invoices lacks: "bob: /m);
  });
});

describe('a faulty service', () => {
  test('a faulty service is reported once, and the KAFKA_FAULT line of the report reproduces the failure', async () => {
    const { code, stdout } = await explore(relay('swallows-errors'), { flags: ['--json', '--skip=restart,duplicate,redelivery'] });

    const report = JSON.parse(stdout);
    expect({ code, ...report }).toMatchObject({ code: 1, passed: false, faults: ['failed-write:invoices#1'] });
    const [, fault] = /KAFKA_FAULT='(.*)'/.exec(report.message)!;
    const repeated = await explore(relay('swallows-errors'), { env: { KAFKA_FAULT: fault } });
    expect(repeated.stdout).toContain('invoices lacks: "ann: invoice for tea"');
  });

  test('a service fails if one of its retries reorders the records of a key', async () => {
    const { code, stdout } = await explore(relay('overtakes'), { flags: ['--fault=retriable-error:invoices#1'] });

    expect(stdout).toMatch(/invoices has another order: "ann: invoice for rice", "ann: invoice for tea"\n.*\nA retry can overtake/);
    expect(code).toBe(1);
  });

  test('explore injects no faults if the service never connects', async () => {
    const { code, stdout } = await explore(['sh', '-c', 'echo connecting to kafka:9092; sleep 600'], { flags: ['--start-timeout=2s'] });

    expect(code).toBe(1);
    expect(stdout).toContain('The service has not fetched from orders. Does it connect to KAFKA_BOOTSTRAP_SERVERS');
    expect(stdout).toContain('The last output of the service:\n  connecting to kafka:9092\n');
  });
});

test.each([
  { signal: 'SIGINT', code: 130 },
  { signal: 'SIGTERM', code: 143 },
] as const)('$signal during a fault ends explore with $code, and leaves nothing', async ({ signal, code }) => {
  const { program, leftovers } = startExploring(relay());
  await program.untilError('restart:orders#2', 60_000);

  program.signal(signal);

  expect(await program.ended).toBe(code);
  expect(leftovers()).toEqual([]);
  expect(program.output).toBe('');
});

test.each([
  { service: ['./billing'], error: './billing: no such program. After --, name a program on PATH, or the path of an executable file.' },
  { service: [], error: 'Name the service after --, as in: ' },
  { init: { topics: { orders: 1 } }, error: 'kafka.json has no records. Add some to the input topics of the service, or add --input.' },
  { flags: ['--init=missing.yaml'], error: 'missing.yaml: cannot read the init file (ENOENT). Check the path.' },
  { flags: ['--count=0'], error: '--count=0: must be an integer from 1 to 9.' },
  { flags: ['--count=many'], error: '--count="many": must be an integer from 1 to 9.' },
  { flags: ['--timeout=5'], error: '--timeout=5: not a duration above 0.' },
  { flags: ['--database=localhost'], error: '--database="localhost": has no host and port.' },
  { flags: ['--include=second'], error: '--include="second": unknown kind of fault.' },
  { flags: ['--port=x'], error: '--port=x: must be a port number from 1 to 65535.' },
  { flags: ['--skip=restart,duplicates'], error: '--skip="duplicates": unknown kind of fault. Did you mean' },
  { flags: ['--skip=restart:orders'], error: '--skip="restart:orders": is not the name of a fault. Copy one from a report' },
  { flags: ['--fault=crash'], error: '--fault="crash": is not the name of a fault. Copy one from a report' },
  { env: { KAFKA_FAULT: 'crash' }, error: 'KAFKA_FAULT="crash": is not the name of a fault. Copy one from a report' },
  { flags: ['--guarantee=once'], error: "option '--guarantee <name>' argument 'once' is invalid. Allowed choices are at-least-once" },
])('explore refuses to start: $error', async ({ service = relay(), error, ...options }) => {
  const { code, stdout, stderr } = await explore(service, options);

  expect(stderr.slice(0, `error: ${error}`.length)).toBe(`error: ${error}`);
  expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
});
