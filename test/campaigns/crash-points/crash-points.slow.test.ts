import { describe, expect, test } from 'vitest';
import type { SimulatedDisk } from '#simulated';
import { crashStates, DiskState } from './crash-states.ts';
import { checkCrashPoints } from './run.ts';
import { DiskContent } from './trace.ts';

describe('recovery restores all logs after a power failure (S1, S2, S4, S8, S9, S11)', () => {
  test.each([1, 2])(
    'recovery restores correct logs after a power failure at sampled moments of random run %i',
    {
      timeout: 120_000,
    },
    async (seed) => {
      const result = await checkCrashPoints(seed, { stride: 6007, offset: seed });

      expect(result.wrong).toEqual([]);
      expect(result.operations).toBeGreaterThan(1000);
      expect(result.checked).toBeGreaterThan(75);
    },
  );
});

describe('the crash-point checks detect a disk that loses fsynced data', () => {
  test.each<{ what: string; plantFault: (disk: SimulatedDisk) => void }>([
    { what: 'the contents of logs', plantFault: (disk) => disk.loseSyncs({ path: /\.log$/, times: Number.POSITIVE_INFINITY }) },
    {
      what: 'the file names in a partition directory',
      plantFault: (disk) => disk.loseSyncs({ path: /\/orders-0$/, times: Number.POSITIVE_INFINITY }),
    },
    {
      what: 'the names of partition directories',
      plantFault: (disk) => disk.loseSyncs({ path: /^\/data$/, times: Number.POSITIVE_INFINITY }),
    },
  ])('the crash-point checks fail if a disk loses $what despite an fsync', { timeout: 120_000 }, async ({ plantFault }) => {
    const result = await checkCrashPoints(1, { stride: 20_011, offset: 7 }, { plantFault });

    expect(result.wrong.length).toBeGreaterThan(0);
  });
});

describe('crashStates generates the possible results of a power failure', () => {
  const base = new DiskContent();
  const directories = new Set([0]);
  const create = { kind: 'names', edits: [{ directory: 0, name: 'log', to: 1 }] } as const;
  const write = (position: number, bytes: string) => ({ kind: 'write', file: 1, position, bytes: Buffer.from(bytes) }) as const;

  function contentsOf(diskState: DiskState): Set<string> {
    return new Set(
      [...crashStates(diskState.pending)].map((state) =>
        [...diskState.contentAfterPowerFailure(state).paths()].map(({ path, bytes }) => `${path}=${bytes}`).join(),
      ),
    );
  }

  test('a simulated power failure may keep some of the changes that were not fsynced, and lose the others', () => {
    const diskState = new DiskState(base, directories);
    diskState.applyEntry({ change: create, sequence: 1 });
    diskState.applyEntry({ change: write(0, 'ab'), sequence: 2 });
    diskState.applyEntry({ change: write(2, 'cd'), sequence: 3 });

    const contents = contentsOf(diskState);

    for (const content of ['', '/log=', '/log=ab', '/log=abcd', '/log=\0\0cd', '/log=a', '/log=a\0']) expect(contents).toContain(content);
  });

  test('every simulated power failure keeps all changes that were fsynced', () => {
    const diskState = new DiskState(base, directories);
    diskState.applyEntry({ change: create, sequence: 1 });
    diskState.applyEntry({ change: write(0, 'ab'), sequence: 2 });
    diskState.applyEntry({ sync: 0, upTo: 2 });
    diskState.applyEntry({ change: write(2, 'cd'), sequence: 3 });
    diskState.applyEntry({ sync: 1, upTo: 2 });

    const contents = [...contentsOf(diskState)];

    expect(contents.length).toBeGreaterThan(3);
    expect(contents.filter((content) => !content.startsWith('/log=ab'))).toEqual([]);
  });
});
