import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { MemoryBudget } from '#transport';
import { finishSteps } from '#util';
import { HttpProblem } from '../errors/problem.ts';
import { bodyMemoryOf, bodyOf } from '../server/testing.ts';
import { measureJson } from './json-size.ts';

const nested = (depth: number) => `${'{"a":'.repeat(depth)}1${'}'.repeat(depth)}`;
const arrayOf = (element: string, count: number) => `[${Array(count).fill(element)}]`;

test('a JSON body is parsed with the same result as JSON.parse', async () => {
  await fc.assert(
    fc.property(fc.json({ maxDepth: 10, stringUnit: 'grapheme' }), async (text) => {
      expect(await bodyOf(text).json()).toEqual(JSON.parse(text));
    }),
  );
});

test('random bytes are either parsed or rejected with status 400', async () => {
  await fc.assert(
    fc.property(fc.uint8Array(), async (bytes) => {
      await bodyOf(bytes)
        .json()
        .catch((error: unknown) => expect([error instanceof HttpProblem, (error as HttpProblem).status]).toEqual([true, 400]));
    }),
  );
});

test.each([
  { what: '32 levels', body: nested(32) },
  { what: 'brackets and quotes in a string', body: JSON.stringify([`${'[{'.repeat(100)}\\"${'['.repeat(100)}`]) },
  { what: 'a key of 16,383 characters', body: `{"${'k'.repeat(16_383)}":1}` },
  { what: 'a long string', body: `{"a":"${'v,:'.repeat(1_000_000)}"}` },
  { what: '1 MB of numbers', body: arrayOf('0', 500_000) },
])('a JSON body with $what is accepted', async ({ body }) => {
  expect(await bodyOf(body).json()).toBeTypeOf('object');
});

test.each([
  { what: '33 levels', body: nested(33), status: 400, message: '32 levels' },
  { what: '100,000 levels', body: nested(100_000), status: 400, message: '32 levels' },
  { what: 'a key of 16,384 characters', body: `{"${'k'.repeat(16_384)}" :1}`, status: 400, message: 'key' },
  { what: '4 MB of numbers', body: arrayOf('0', 2_000_000), status: 413, message: 'too many values' },
  { what: '1 MB of objects', body: arrayOf('{}', 300_000), status: 413, message: 'too many values' },
])('a JSON body with $what is rejected with status $status', async ({ body, status, message }) => {
  await expect(bodyOf(body).json()).rejects.toMatchObject({ status, message: expect.stringContaining(message) });
});

test('measuring the memory of a JSON array can pause after each element', () => {
  expect([...measureJson(arrayOf('{"a":[1,2]}', 1_000), {})]).toHaveLength(999);
});

test.each(['\n', '1', '"\\'])('measuring the memory of 4 MB of %j does not look at each character', (filling) => {
  const text = `[${filling.repeat(4_000_000 / filling.length)}`;
  const charCodeAt = vi.spyOn(String.prototype, 'charCodeAt');

  finishSteps(measureJson(text, {}));
  const callCount = charCodeAt.mock.calls.length;
  charCodeAt.mockRestore();

  expect(callCount).toBeLessThan(10_000);
});

test.each(['[]]]]', '["" ""]'])('measureJson rejects %s as invalid JSON, because of its misplaced characters', (text) => {
  expect(() => finishSteps(measureJson(text, {}))).toThrow('not JSON');
});

test('in an array that is parsed element by element, the limit on the number of values applies to each element', async () => {
  const limits = { isParsedInParts: true } as const;

  expect(await bodyOf(arrayOf(arrayOf('0', 1_000), 1_000)).jsonText(limits)).toMatchObject({ elementCount: 1_000 });
  await expect(bodyOf(`[1,${arrayOf('0', 1_000_000)}]`).jsonText(limits)).rejects.toMatchObject({ status: 413 });
});

test('the parsed values of a JSON body count towards the memory budget until the body is released', async () => {
  const memory = new MemoryBudget(2 ** 29).http;
  const body = bodyOf(arrayOf('{}', 100_000), memory);

  await body.json();
  expect(memory.usedBytes).toBeGreaterThan(100_000 * 56);
  body.release();

  expect(memory.usedBytes).toBe(0);
});

test('if the memory budget is exhausted, request bodies are parsed one at a time, and a body that waits too long gets 503', async () => {
  const account = new MemoryBudget(2 ** 22).http;
  account.add(account.limitBytes);
  const memory = bodyMemoryOf(50);
  const [first, second, third] = [1, 2, 3].map(() => bodyOf(arrayOf('{}', 10_000), account, memory));

  await first!.json();
  await expect(second!.json()).rejects.toMatchObject({ status: 503, code: 'OVERLOADED' });
  const parsed = third!.json();
  first!.release();

  expect(await parsed).toHaveLength(10_000);
});
