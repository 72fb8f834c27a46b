import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { causeNames } from '#client';
import { type Cause, situations } from './situations.ts';

const page = readFileSync(new URL('../../../docs/operating/lag.md', import.meta.url), 'utf8');

test('docs/operating/lag.md explains each cause, in the order of the answers', () => {
  expect(Array.from(page.matchAll(/^\| `([a-z-]+)` \|/gm), ([, cause]) => cause)).toEqual(causeNames);
});

test('docs/operating/lag.md ends with the situations of the campaign, and their answers', () => {
  const cell = (causes: readonly Cause[]) => causes.map((cause) => `\`${cause}\``).join(' or ') || 'none';

  const rows = situations.map(
    ({ description, causes, librdkafka }) => `| ${description} | ${cell(causes)} | ${librdkafka ? cell(librdkafka) : 'same'} |\n`,
  );

  expect(page.split('|---|---|---|\n')[1]).toBe(rows.join(''));
});
