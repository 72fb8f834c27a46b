import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { partitionForRecordKey } from '#client';
import { type Program, runMain, runMainInShell, runMainInTerminal } from '../testing.ts';

describe('produce and consume with a running broker', { timeout: 60_000 }, () => {
  let broker: Program;
  let server: string;

  beforeAll(async () => {
    broker = runMain([
      'broker',
      '--id=1',
      '--port=0',
      '--memory',
      '--log-level=silent',
      '--config=transaction.state.log.num.partitions=1',
      '--config=log.retention.ms=-1',
    ]);
    await broker.until('running on :');
    server = `-b=localhost:${/:(\d+)\n/.exec(broker.output)?.[1]}`.replace('=', '');
    for (const topic of ['orders', 'copy', 'typed', 'kept']) await run('', 'topic', 'create', topic, '--partitions=3');
  }, 60_000);
  afterAll(async () => {
    broker.signal('SIGKILL');
    await broker.ended;
  });

  async function run(input: string | Buffer, ...args: string[]) {
    const program = runMain([...args, server]);
    program.process.stdin!.end(input);
    const code = await program.ended;
    return { code, output: program.output, errors: program.errors };
  }

  const lines = [
    {
      partition: 0,
      timestamp: 1000,
      key: 'a',
      value: 'one',
      headers: [
        ['h', '1'],
        ['h', '2'],
      ],
    },
    { partition: 0, timestamp: 1001, key: { base64: '//4=' }, value: { base64: 'AP8=' }, headers: [['h', null]] },
    { partition: 2, timestamp: 1002, key: null, value: null, headers: [] },
    { partition: 2, timestamp: -1, key: '', value: '', headers: [['ü', { base64: '/w==' }]] },
  ];
  const asNdjson = (records: object[]) => records.map((each) => `${JSON.stringify(each)}\n`).join('');
  const parseLines = (output: string) =>
    output
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));

  test('a record that is produced again to its own topic keeps its partition, unless the key or the flags differ', async () => {
    await run('', 'topic', 'create', 'prices', '--partitions=6');
    await run('old', 'produce', 'prices', '-k', 'cake', '-p', '3');
    const [original] = parseLines((await run('', 'consume', 'prices', '-e', '-o', 'ndjson')).output);
    await run('', 'topic', 'create', 'prices.DLT');
    await run('failed', 'produce', 'prices.DLT', '-k', 'cake');
    const copies = [
      { ...original, value: 'corrected' },
      { ...original, value: 'other key', key: 'tea' },
      { ...original, value: 'other topic', topic: 'orders' },
      { ...original, value: 'other cluster', partition: 4, offset: 70 },
      { ...original, value: 'no such partition', partition: 6 },
      {
        ...original,
        value: 'dead letter',
        topic: 'prices.DLT',
        partition: 0,
        headers: [
          ['__connect.errors.topic', 'prices'],
          ['__connect.errors.partition', '3'],
          ['__connect.errors.offset', '0'],
        ],
      },
    ];

    await run(asNdjson(copies), 'produce', 'prices', '-i', 'ndjson');
    await run(asNdjson([{ ...original, value: 'chosen' }]), 'produce', 'prices', '-i', 'ndjson', '-p', '4');

    const records = parseLines((await run('', 'consume', 'prices', '-e', '-o', 'ndjson')).output);
    const [cake, tea] = ['cake', 'tea'].map((key) => partitionForRecordKey(Buffer.from(key), 6));
    expect([cake, tea].filter((partition) => partition === 3 || partition === 4)).toEqual([]);
    expect(Object.fromEntries(records.map(({ value, partition }) => [value, partition]))).toEqual({
      old: 3,
      corrected: 3,
      'other key': tea,
      'other topic': cake,
      'other cluster': cake,
      'no such partition': cake,
      'dead letter': 3,
      chosen: 4,
    });
  });

  test('`produce` accepts the ndjson output of `consume`, and with --resume writes each record exactly once', async () => {
    expect(await run(asNdjson(lines), 'produce', 'orders', '-i', 'ndjson', '--keep-partitions')).toEqual({
      code: 0,
      output: '',
      errors: 'Wrote 4 records to orders.\n',
    });

    const { output } = await run('', 'consume', 'orders', '-e', '-o', 'ndjson');
    const read = parseLines(output).sort((a, b) => a.partition - b.partition);
    expect(read).toEqual(lines.map((line, index) => ({ topic: 'orders', offset: index % 2, ...line })));

    const copying = ['produce', 'copy', '-i', 'ndjson', '--keep-partitions', '--resume=once', '--json'];
    const half = output.slice(0, output.indexOf('\n', output.indexOf('\n') + 1) + 1);
    expect((await run(half, ...copying)).output).toBe('{"topic":"copy","written":2,"skipped":0}\n');
    expect((await run(output, ...copying)).output).toBe('{"topic":"copy","written":2,"skipped":2}\n');
    expect((await run(output, ...copying)).output).toBe('{"topic":"copy","written":0,"skipped":4}\n');
    const copied = parseLines((await run('', 'consume', 'copy', '-e', '-o', 'ndjson')).output).sort((a, b) => a.partition - b.partition);
    expect(copied.map(({ offset, topic, ...rest }) => rest)).toEqual(lines);
    expect(await run(output, ...copying.map((each) => each.replace('once', 'twice')))).toMatchObject({
      code: 1,
      errors: expect.stringContaining('copy has records already, and no copy "twice" was started before'),
    });
    expect(await run(output.replaceAll('"orders"', '"other"'), ...copying)).toMatchObject({
      code: 1,
      errors: expect.stringMatching(
        /^Wrote 0 records to copy\.\nerror: Copy "once" was started with records of orders, not of other\. .*\n$/,
      ),
    });
  });

  test('`produce` writes keys, tombstones and headers, and `consume` selects records by offset, count and time', async () => {
    const flags = ['-t', 'typed', '-Z', '-H', 'x=y', '-p', '1', '--timestamp=5000', '--allow-expired', '-z', 'zstd'];
    await run('a:1\nb:\n', 'produce', '-K', ':', ...flags);
    await run('plain\n', 'produce', ...flags);

    const format = ['-f', '%p %o %k=%v %h %T\\n', '--null=NULL'];
    expect((await run('', 'consume', 'typed', '-e', ...format)).output).toBe(
      '1 0 a=1 x=y 5000\n1 1 b=NULL x=y 5000\n1 2 NULL=plain x=y 5000\n',
    );
    expect((await run('', 'consume', 'typed', '-p', '1', '-o', '-1', '-e')).output).toBe('plain\n');
    expect((await run('', 'consume', 'typed', '-p', '1', '-o', '1', '-c', '1', '-f', '%k')).output).toBe('b');
    expect((await run('', 'consume', 'typed', '--offset=@5001', '-e')).output).toBe('');
    expect(JSON.parse((await run('', 'consume', 'typed', '-e', '-o', 'json', '--until=@5000')).output)).toEqual([]);
    expect((await run('', 'consume', 'typed', '-e', '-g', 'readers', '-f', '%v|')).output).toBe('1||plain|');
    expect((await run('', 'consume', 'typed', '-e', '-g', 'readers', '-f', '%v|')).output).toBe('');
    expect(await run('{"value":"x"}\n{"valu', 'produce', 'typed', '-i', 'ndjson')).toMatchObject({
      code: 2,
      errors: expect.stringMatching(/Wrote 1 record|Line 2 of the input: the input ends in the middle of a record/),
    });
    expect((await run(Buffer.from([0xff, 10, 0]), 'produce', 'typed', '-i', 'raw', '-p', '0')).code).toBe(0);
    expect((await run('', 'consume', 'typed', '-p', '0', '-o', '-1', '-e', '-f', '%v{hex}')).output).toBe('ff0a00');
  });

  test('`tail` prints the last existing record and new records, and exits with code 130 on Ctrl-C', async () => {
    await run('', 'topic', 'create', 'live', '--partitions=1');
    await run('old\nlast\n', 'produce', 'live');
    const tail = runMain(['tail', 'live', '-n', '1', server]);
    await tail.until('last\n');

    await run('new\n', 'produce', 'live');

    await tail.until('new\n');
    tail.signal('SIGINT');
    expect(await tail.ended).toBe(130);
    expect(tail.output).toBe('last\nnew\n');
    expect(tail.errors).toBe('');
  });

  test('`topic copy` keeps a future timestamp, and `tail` finds the last copied record although a transaction marker follows it', async () => {
    const tomorrow = Date.now() + 86_400_000;
    await run('', 'topic', 'create', 'bookings', '--partitions=1', '--config=message.timestamp.after.max.ms=172800000');
    await run(asNdjson([{ value: 'today' }, { value: 'tomorrow', timestamp: tomorrow }]), 'produce', 'bookings', '-i', 'ndjson');

    expect(await run('', 'topic', 'copy', 'bookings', 'rebooked')).toMatchObject({ code: 0 });

    const { output } = await run('', 'tail', 'rebooked', '-n', '1', '-c', '1', '-o', 'ndjson');
    expect(parseLines(output)).toMatchObject([{ value: 'tomorrow', timestamp: tomorrow }]);
  });

  test.skipIf(spawnSync('script', ['--version']).status !== 0)('`topic copy` shows a progress bar on a terminal', async () => {
    await run('', 'topic', 'create', 'shown', '--partitions=1');
    await run('a\nb\n', 'produce', 'shown');

    const program = runMainInTerminal(['topic', 'copy', 'shown', 'shown-again', server]);

    expect(await program.ended).toBe(0);
    expect(program.output).toMatch(/shown -> shown-again =+ 100% \| 2\/2 \| \d+\/s \| 0 s left/);
    expect(program.output).toContain('Copied 2 records of shown to shown-again.');
    expect((await run('', 'topic', 'copy', 'shown', 'shown-again')).errors).toBe(
      'Copied 0 records of shown to shown-again: all records were copied by an earlier run.\n',
    );
  });

  test.skipIf(spawnSync('script', ['--version']).status !== 0)(
    'produce shows a progress bar for a file, but only on a terminal',
    async () => {
      await run('', 'topic', 'create', 'filed', '--partitions=1');
      const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-test-'));
      const file = join(directory, "it's a file");
      try {
        writeFileSync(file, 'x'.repeat(99).concat('\n').repeat(2_000));

        const program = runMainInTerminal(['produce', 'filed', server], { input: file });

        expect(await program.ended).toBe(0);
        expect(program.output).toMatch(/filed =+ 100% \| 195 KiB\/195 KiB \| [\d.]+ (Ki|Mi)?B\/s \| 0 s left/);
        expect(program.output).toContain('Wrote 2000 records to filed.');
      } finally {
        rmSync(directory, { recursive: true });
      }
      expect((await run('one\n', 'produce', 'filed')).errors).toBe('Wrote 1 record to filed.\n');
    },
  );

  // Skip this test on Windows, because cmd.exe cannot redirect a directory to stdin.
  test.skipIf(process.platform === 'win32')('produce rejects a directory as its input', async () => {
    const program = runMainInShell(['produce', 'typed', server], '< .');
    expect(await program.ended).toBe(2);
    expect(program.errors).toMatch(/The input is a directory\. Use a file, for example: kafka-lite-cluster produce typed --\S+ < FILE/);
  });

  test.skipIf(spawnSync('script', ['--version']).status !== 0)('produce on a terminal explains how to end the input', async () => {
    const program = runMainInTerminal(['produce', 'typed', server]);
    await program.until('Press Ctrl-D on an empty line to finish.');

    program.type('one\ntwo\n\u0004');

    expect(await program.ended).toBe(0);
    expect(program.output).toContain('Wrote 2 records to typed.');
  });

  test.runIf(existsSync('/dev/full'))('consume exits with code 1 and commits nothing if it cannot write its output', async () => {
    await run('one\n', 'produce', 'kept');

    for (const more of [['-e'], ['-e', '-o', 'json'], ['-c', '1'], ['--group=unlucky', '-e']]) {
      const program = runMainInShell(['consume', 'kept', ...more, server], '> /dev/full');
      program.endInput();
      expect(await program.ended, more.join(' ')).toBe(1);
      expect(program.errors).toMatch(/(^|\n)error: cannot write the output: ENOSPC: [^\n]+\n$/);
    }

    expect((await run('', 'consume', 'kept', '--group=unlucky', '-e')).output).toBe('one\n');
  });

  test('produce and consume explain invalid topics, partitions and input', async () => {
    expect(await run('', 'consume', 'odrers', '-e')).toMatchObject({ code: 3, errors: expect.stringContaining('Did you mean "orders"?') });
    expect(await run('', 'produce', 'orders', '-p', '3')).toMatchObject({
      code: 2,
      errors: expect.stringContaining('orders has 3 partitions'),
    });
    expect(await run('{"value":"a"}\n{"value":', 'produce', 'typed', '-i', 'ndjson')).toMatchObject({
      code: 2,
      errors: expect.stringMatching(/^Wrote 1 record to typed\.\nerror: Line 2 of the input: /),
    });
    expect(await run('', 'consume', 'orders', '-p', '1,3')).toMatchObject({ code: 2, errors: expect.stringContaining('--partition=1,3') });
    expect(await run('', 'consume')).toMatchObject({ code: 2, errors: expect.stringContaining('The topic name is missing') });
  });
});
