import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { causeNames } from '#client';

const page = readFileSync(new URL('../../../docs/operating/lag.md', import.meta.url), 'utf8');

test('docs/operating/lag.md explains each cause of lag, in the order of causeNames', () => {
  expect(Array.from(page.matchAll(/^\| `([a-z-]+)` \|/gm), ([, cause]) => cause)).toEqual(causeNames);
});
