import { expect, test, vi } from 'vitest';
import { DiskError, NodeDisk } from '#platform';
import { runInProcess } from './testing-in-process.ts';

test.each([
  { code: 'EACCES', exitCode: 2, advice: ' Correct the permissions, or run the command as a user who has access.' },
  { code: 'EIO', exitCode: 1, advice: ' The disk has failed. If it holds the data of a broker, see docs/operating/lost-disks.md.' },
  { code: 'EMFILE', exitCode: 1, advice: '' },
])('a command that cannot read its data ($code) exits with $exitCode, and prints no stack trace', async ({ code, exitCode, advice }) => {
  const stat = vi.spyOn(NodeDisk.prototype, 'stat').mockImplementation((path) => {
    throw new DiskError(code, path, `cannot stat ${path}: ${code}`);
  });
  const result = await runInProcess(['up', '--port=0', '--data=data']).finally(() => stat.mockRestore());

  expect(result).toEqual({ code: exitCode, output: '', errors: `error: cannot stat data/meta.properties: ${code}.${advice}\n` });
});
