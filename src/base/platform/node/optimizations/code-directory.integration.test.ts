import { chmodSync, chownSync, mkdirSync, mkdtempSync, realpathSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { openCodeDirectory } from './code-directory.ts';

describe.skipIf(process.platform === 'win32')('the directory for compiled code', () => {
  let parent: string;
  let temporary: string;
  let root: string;

  beforeEach(() => {
    parent = realpathSync(mkdtempSync(join(tmpdir(), 'code-directory-')));
    temporary = join(parent, 'tmp');
    root = join(temporary, `kafka-lite-cluster-code-${process.getuid!()}`);
    createDirectory(temporary, 0o1777);
    vi.stubEnv('TMPDIR', temporary);
    vi.stubEnv('NODE_DISABLE_COMPILE_CACHE', undefined);
  });

  afterEach(() => {
    vi.unstubAllEnvs();
    vi.restoreAllMocks();
    rmSync(parent, { recursive: true });
  });

  function createDirectory(path: string, mode: number): void {
    mkdirSync(path, { recursive: true, mode: 0o700 });
    chmodSync(path, mode);
  }

  test('the directory for compiled code is private, and its path has no symbolic links', () => {
    symlinkSync(temporary, join(parent, 'link'));
    vi.stubEnv('TMPDIR', join(parent, 'link'));

    expect(openCodeDirectory('node')).toBe(join(root, 'node'));
    expect(statSync(root).mode & 0o777).toBe(0o700);
  });

  test.each<[string, () => void]>([
    ['others can write to it', () => createDirectory(join(root, 'node'), 0o777)],
    ['its group can write to its parent', () => createDirectory(root, 0o770)],
    ['others can reach its files', () => createDirectory(root, 0o755)],
    ['its parent is a symbolic link', () => symlinkSync(parent, root)],
    ['others can rename entries of the temporary directory', () => chmodSync(temporary, 0o777)],
    ['others can rename the temporary directory', () => chmodSync(parent, 0o777)],
    ['the temporary directory is missing', () => rmSync(temporary, { recursive: true })],
    ['NODE_DISABLE_COMPILE_CACHE is set', () => vi.stubEnv('NODE_DISABLE_COMPILE_CACHE', '1')],
    [
      'another user owns the temporary directory',
      () => (process.getuid!() === 0 ? chownSync(temporary, 1, 1) : vi.spyOn(process, 'getuid').mockReturnValue(process.getuid!() + 1)),
    ],
  ])('the directory for compiled code is not used if %s', (_reason, prepare) => {
    prepare();

    expect(openCodeDirectory('node')).toBeUndefined();
  });
});
