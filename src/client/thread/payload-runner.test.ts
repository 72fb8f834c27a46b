import { expect, test } from 'vitest';
import { finishSteps, NodeClock } from '#platform';
import { PayloadError, parseSchema, type SchemaType } from '#schemas';
import { SharingRunner } from './payload-runner.ts';

function codecOf(type: SchemaType, schema: unknown) {
  const text = { type, schema: JSON.stringify(schema), references: [] };
  return { text, schema: finishSteps(parseSchema(text)) };
}

/** Each look at this clock takes a millisecond. */
class SlowClock extends NodeClock {
  #now = 0;

  override monotonic(): number {
    return this.#now++;
  }
}

const runnerOf = (user: string) => new SharingRunner(new SlowClock(), user, () => {});
const integers = codecOf('JSON', { items: { type: 'integer' } });
const list = (length: number, last = '1') => `[${'1,'.repeat(length - 1)}${last}]`;

test('a small payload needs no thread, and a slow one gets the same result from it', async () => {
  const runner = runnerOf('alice');
  const decode = (json: string) => runner.run(integers, { action: 'decode', payload: Buffer.from(json) });

  expect(decode(list(100))).toBe(list(100));
  await expect(decode(list(5000))).resolves.toBe(list(5000));
  await expect(decode(list(5000, '"x"'))).rejects.toEqual(new PayloadError('[4999]', 'expected an integer, but found "x"'));
  await expect(runner.run(integers, { action: 'encode', json: list(5000), recordName: undefined })).resolves.toEqual(
    Buffer.from(list(5000)),
  );
});

test('a few bytes that stand for many values do not block the event loop', async () => {
  const nulls = codecOf('AVRO', { type: 'array', items: 'null' });

  const decoded = runnerOf('alice').run(nulls, { action: 'decode', payload: Buffer.from('c09a0c00', 'hex') });

  await expect(decoded).resolves.toHaveLength(500_001);
});

test('users take turns, however many tasks one of them has', async () => {
  const order: string[] = [];
  const validate = async (user: string) => {
    await runnerOf(user).run(integers, { action: 'validate', payload: Buffer.from(list(20_000)) });
    order.push(user);
  };

  await Promise.all(['greedy', 'greedy', 'greedy', 'greedy', 'shop'].map(validate));

  expect(order.indexOf('shop')).toBe(1);
});
