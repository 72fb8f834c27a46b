import { expect, test } from 'vitest';
import { entityTagOf, type Facts } from '#text';
import type { RouteContext } from './context.ts';
import { checkPreconditions } from './preconditions.ts';

const facts = { id: 'a+b', partitions: 3, policy: 'compact, "delete"', unset: null, offsets: 'orders-0:17,'.repeat(10_000) };

function check(headers: Record<string, string>, current: Facts | undefined): Promise<string> {
  return checkPreconditions({ noun: 'topic', facts: '', read: async () => current }, { headers }, {} as RouteContext).then(
    () => 'passes',
    ({ status, message }) => `${status} ${message}`,
  );
}

test.each([
  { ifMatch: '*', expected: 'passes' },
  { ifMatch: '"partitions=3"', expected: 'passes' },
  { ifMatch: entityTagOf(facts), expected: 'passes' },
  { ifMatch: '"partitions=2", "partitions=3"', expected: 'passes' },
  { ifMatch: '"partitions=2"', expected: '412 The topic has changed in the meantime (partitions: "2", now "3")' },
  { ifMatch: '"id=other&partitions=3"', expected: '412 The topic was deleted and created again' },
  { ifMatch: entityTagOf({ offsets: `${facts.offsets}x` }), expected: '412 The topic has changed in the meantime (offsets)' },
  ...['""', 'partitions=3', 'W/"partitions=3"', '"partition=3"', '"toString=3"'].map((ifMatch) => ({
    ifMatch,
    expected: '412 The topic does not have',
  })),
])('If-Match $ifMatch: $expected', async ({ ifMatch, expected }) => {
  expect(ifMatch.length).toBeLessThan(200);
  expect(await check({ 'if-match': ifMatch }, facts)).toContain(expected);
});

test('If-None-Match: * passes only for a missing target, and If-Match: * only for an existing one', async () => {
  expect(await check({ 'if-none-match': '*' }, undefined)).toBe('passes');
  expect(await check({ 'if-none-match': '*' }, facts)).toContain('412 The topic already exists');
  expect(await check({ 'if-match': '*' }, undefined)).toContain('412 The topic no longer exists');
});
