import { existsSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { runMainInShell } from './testing.ts';

async function runInShell(...args: Parameters<typeof runMainInShell>) {
  const program = runMainInShell(...args);
  program.endInput();
  return { code: await program.ended, errors: program.errors };
}

describe.runIf(existsSync('/dev/full'))('commands whose stdout or stderr is a file on a full disk', () => {
  test('a command exits with code 1 and an error when its output cannot be written', async () => {
    expect(await runInShell(['--help'], '> /dev/full')).toEqual({
      code: 1,
      errors: 'error: cannot write the output: ENOSPC: no space left on device, write.\n',
    });
    expect(await runInShell(['completion', 'bash'], '> /dev/full')).toMatchObject({ code: 1 });
  });

  test('a command that prints nothing on stdout keeps its exit code if stdout is on a full disk', async () => {
    expect(await runInShell(['topic', 'lst'], '> /dev/full')).toMatchObject({
      code: 2,
      errors: expect.not.stringContaining('cannot write the output'),
    });
  });

  test('a write error on stderr does not change the exit code', async () => {
    expect(await runInShell(['topic', 'lst'], '2> /dev/full')).toEqual({ code: 2, errors: '' });
    expect(await runInShell(['topic', 'list', '-b', 'localhost:1'], '2> /dev/full')).toEqual({ code: 4, errors: '' });
  });

  test('a command exits with code 0 if the reader of its output closes the pipe', async () => {
    expect(await runInShell(['completion', 'bash'], '| true')).toEqual({ code: 0, errors: '' });
  });
});
