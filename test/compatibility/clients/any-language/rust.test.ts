import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { thirdParty } from '../installed.ts';
import { examplesIn, runInProject } from './examples.ts';

test('the Rust tests take rskafka through a refused write and a crash', { timeout: 180_000 }, async () => {
  const [dependencies, code, command] = examplesIn('docs/any-language.md', 'Rust');
  const read = (name: string) => readFileSync(join(import.meta.dirname, '..', 'rust', name), 'utf8');
  expect(read('Cargo.toml')).toContain(`${dependencies}\n`);
  expect(thirdParty.rustCrates, 'run npm run test:install -- rust').toBeDefined();
  const files = { 'Cargo.toml': read('Cargo.toml'), 'Cargo.lock': read('Cargo.lock'), 'tests/orders.rs': code! };

  const printed = await runInProject(command!, files, { CARGO_TARGET_DIR: join(thirdParty.rustCrates!, 'target') });

  expect(printed).toContain('test result: ok. 2 passed');
});
