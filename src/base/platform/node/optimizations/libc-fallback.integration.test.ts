import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';

test.runIf(process.platform === 'linux')(
  'after sendfile fails as unsupported for one file, sendfile is not used for later files',
  async () => {
    // The test changes the state of the module, so it needs its own copy.
    vi.resetModules();
    const { loadLibc } = await import('./libc.ts');
    const libc = loadLibc()!;
    const directory = fs.mkdtempSync(join(tmpdir(), 'kafka-lite-'));
    fs.writeFileSync(join(directory, 'file'), 'content');
    const [file, target, unsupported] = [
      fs.openSync(join(directory, 'file'), 'r+'),
      fs.openSync(join(directory, 'target'), 'w'),
      fs.openSync(directory, 'r'),
    ];
    expect(libc.isInPageCache(file, 0, 7)).toBe(true);
    expect(libc.sendfile(target, file, 0, 7)).toBe(7);

    expect(libc.sendfile(target, unsupported, 0, 7)).toBeUndefined();

    expect(libc.isInPageCache(file, 0, 7)).toBe(false);
    for (const descriptor of [file, target, unsupported]) fs.closeSync(descriptor);
    fs.rmSync(directory, { recursive: true });
  },
);
