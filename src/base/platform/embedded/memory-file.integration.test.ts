import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { collectGarbage } from '../node/optimizations/heap-flags.ts';
import { MemoryFile, StoredFile } from './memory-file.ts';

function openDeletedFile() {
  const stored = new StoredFile();
  return { file: new MemoryFile('deleted', stored, true), content: new WeakRef(stored.content) };
}

test('a closed file does not keep its content in memory', async () => {
  const { file, content } = openDeletedFile();

  file.close();
  // A new WeakRef keeps its target alive until the current turn ends.
  await setImmediate();
  collectGarbage();

  expect(content.deref()).toBeUndefined();
  expect(() => file.readNow(0, 1)).toThrow('already closed');
});
