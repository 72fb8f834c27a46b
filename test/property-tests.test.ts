import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findFiles } from '../packaging/paths.ts';

test('each property test awaits its result, because it would otherwise pass before it has checked anything', () => {
  const root = join(import.meta.dirname, '..');
  const files = ['src', 'simulator', 'test'].flatMap((folder) =>
    findFiles('**/*.test.ts', join(root, folder)).map((path) => join(folder, path)),
  );
  const texts = files.map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }));

  expect(texts.filter(({ text }) => /await fc\.assert\(/.test(text)).length).toBeGreaterThan(20);
  expect(texts.filter(({ text }) => /(?<!await |expect\()\bfc\.assert\(/.test(text)).map(({ path }) => path)).toEqual([]);
});
