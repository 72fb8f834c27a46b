import { vi } from 'vitest';
import { run } from './program.ts';

/** For tests: runs the command line in this process, which is much faster than a child process. stdin is empty. */
export async function runInProcess(args: readonly string[]): Promise<{ code: number; output: string; errors: string }> {
  const captured = { output: '', errors: '' };
  const captureTo = (where: keyof typeof captured) =>
    ((chunk: string | Uint8Array, done?: () => void) => {
      captured[where] += Buffer.from(chunk as Uint8Array).toString();
      done?.();
      return true;
    }) as NodeJS.WriteStream['write'];
  const spies = [
    vi.spyOn(process.stdout, 'write').mockImplementation(captureTo('output')),
    vi.spyOn(process.stderr, 'write').mockImplementation(captureTo('errors')),
  ];
  const listeners = process.stdout.listeners('error') as (() => void)[];
  try {
    return { code: await run(args), ...captured };
  } finally {
    for (const spy of spies) spy.mockRestore();
    // A command may keep its listener until the process ends.
    for (const added of process.stdout.listeners('error') as typeof listeners)
      if (!listeners.includes(added)) process.stdout.off('error', added);
  }
}
