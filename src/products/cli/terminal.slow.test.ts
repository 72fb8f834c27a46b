import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Program, runMain, runMainInTerminal } from './testing.ts';
import { runInProcess } from './testing-in-process.ts';

/** Writes to the clipboard, clears the screen, and returns to the start of the line; \u009b is a one-character form of ESC [. */
const hostile = '\u001b]52;c;ZXZpbA==\u0007\u001b[2J\u009b31m\rx\u007f';
const escaped = '\\u001b]52;c;ZXZpbA==\\u0007\\u001b[2J\\u009b31m\\u000dx\\u007f';

describe('output of records and names that contain terminal escape sequences', { timeout: 60_000 }, () => {
  let broker: Program;
  let server: string;
  let folder: string;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'terminal-'));
    broker = runMain(['broker', '--id=1', '--port=0', '--memory', '--log-level=silent']);
    await broker.until('running on :');
    server = `localhost:${/:(\d+)\n/.exec(broker.output)?.[1]}`;
    const record = { key: hostile, value: hostile, headers: [[hostile, hostile]] };
    expect(await runInProcess(['topic', 'create', 'orders', '-b', server])).toMatchObject({ code: 0 });
    const producer = runMain(['produce', 'orders', '-i', 'ndjson', '-b', server]);
    producer.process.stdin!.end(JSON.stringify(record));
    expect(await producer.ended).toBe(0);
    for (const group of [hostile, 'readers', '$(reboot)', 'a;reboot', '-x'])
      expect(
        await runInProcess(['group', 'reset', '--topic=orders', '--to-earliest', '--execute', '-b', server, '--', group]),
      ).toMatchObject({
        code: 0,
      });
  }, 60_000);
  afterAll(async () => {
    broker.signal('SIGKILL');
    await broker.ended;
    rmSync(folder, { recursive: true, force: true });
  });

  describe.skipIf(spawnSync('script', ['--version']).status !== 0)('on a terminal', () => {
    test.each([
      { command: ['consume', 'orders', '-e'], shown: escaped },
      { command: ['consume', 'orders', '-e', '-o', 'raw'], shown: escaped },
      { command: ['consume', 'orders', '-e', '-o', 'ndjson'], shown: '\\u009b31m\\rx\\u007f' },
      { command: ['consume', 'orders', '-e', '-f', '%k %h\\n'], shown: `${escaped} ${escaped}=${escaped}` },
      { command: ['consumer'], input: 'orders\n0\n', shown: `[Offset 0] ${escaped}` },
    ])('$command escapes control characters', async ({ command, input = '', shown }) => {
      const file = join(folder, 'input');
      writeFileSync(file, input);
      const flag = command[0] === 'consumer' ? '--meta' : '--bootstrap-server';
      const program = runMainInTerminal([...command, `${flag}=${server}`], { input: file });
      await program.until(shown);
      program.signal('SIGTERM');
      await program.ended;

      // The colours of JSON are the only escape sequences.
      const plain = program.output.replaceAll(/\p{Cc}\[3\dm/gu, '');
      expect(plain.replaceAll(/\r*\n/g, '')).not.toMatch(/\p{Cc}/u);
    });

    test('consume says that it is waiting if there are no records', async () => {
      const program = runMainInTerminal(['consume', 'orders', '--offset=end', '-b', server]);
      await program.until('Waiting for new records of orders. Press Ctrl-C to stop.');
      program.signal('SIGTERM');
      await program.ended;
    });

    test('escape sequences in the --format option reach the terminal unchanged', async () => {
      const program = runMainInTerminal(['consume', 'orders', '-e', '-f', '\\x1b[1m%o\\x1b[0m\\n', '-b', server]);
      await program.ended;

      expect(program.output).toContain('\u001b[1m0\u001b[0m');
    });
  });

  test('consume writes records to a pipe without escaping control characters', async () => {
    expect((await runInProcess(['consume', 'orders', '-e', '-b', server])).output).toBe(`${hostile}\n`);
  });

  test('shell completion does not suggest group names that contain shell metacharacters', async () => {
    expect((await runInProcess(['complete', '--', 'group', 'describe', '-b', server, ''])).output).toBe('readers\n');
  });

  test.each([
    { command: ['group', 'list'], stream: 'output' },
    { command: ['group', 'describe', hostile], stream: 'output' },
    { command: ['group', 'describe', `${hostile}?`], stream: 'errors' },
    { command: ['group', 'delete-offsets', hostile, '--topic=orders'], stream: 'output' },
    { command: ['group', 'delete', hostile], stream: 'output' },
    { command: ['topic', 'describe', hostile], stream: 'errors' },
    { command: ['config', 'describe', 'topic', hostile], stream: 'errors' },
    { command: [hostile], stream: 'errors' },
  ] as const)('$command escapes control characters, even in a pipe', async ({ command, stream }) => {
    const ended = await runInProcess([...command, ...(command.length > 1 ? ['-b', server] : [])]);

    expect(ended[stream]).toContain(escaped);
    expect((ended.output + ended.errors).replaceAll('\n', '')).not.toMatch(/\p{Cc}/u);
  });
});
