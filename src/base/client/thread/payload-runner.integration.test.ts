import { expect, test, vi } from 'vitest';
import { BackgroundThread, NodeClock } from '#platform';
import { PayloadError, parseSchema, type SchemaType } from '#schemas';
import { PayloadLimitError } from '#schemas/model/errors.ts';
import { finishSteps } from '#util';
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

test('a small payload is processed inline, and a slow payload is processed in the worker thread with the same result', async () => {
  const runner = runnerOf('alice');
  const decode = (json: string) => runner.run(integers, { action: 'decode', payload: Buffer.from(json) });

  expect(decode(list(100))).toBe(list(100));
  await expect(decode(list(5000))).resolves.toBe(list(5000));
  await expect(decode(list(5000, '"x"'))).rejects.toEqual(new PayloadError('[4999]', 'expected an integer, but found "x"'));
  await expect(runner.run(integers, { action: 'encode', json: list(5000), recordName: undefined })).resolves.toEqual(
    Buffer.from(list(5000)),
  );
});

test('a small payload that expands to many values does not block the event loop', async () => {
  const nulls = codecOf('AVRO', { type: 'array', items: 'null' });

  const decoded = runnerOf('alice').run(nulls, { action: 'decode', payload: Buffer.from('c09a0c00', 'hex') });

  await expect(decoded).resolves.toHaveLength(500_001);
});

test('if the thread runs out of memory, a record that is read gets an error of its own, and a validation fails', async () => {
  const outOfMemory = Object.assign(new Error('heap'), { code: 'ERR_WORKER_OUT_OF_MEMORY' });
  using _run = vi.spyOn(BackgroundThread.prototype, 'run').mockRejectedValue(outOfMemory);
  const payload = Buffer.from(list(20_000));

  const part = await runnerOf('alice').run(integers, { action: 'decodePart', id: 1, payload });

  expect(part).toEqual({ error: expect.stringContaining('raise memory.max.bytes') });
  await expect(runnerOf('alice').run(integers, { action: 'validate', payload })).rejects.toThrow(PayloadLimitError);
});

test('the worker thread serves users round-robin, however many tasks one user has', async () => {
  const order: string[] = [];
  const validate = async (user: string) => {
    await runnerOf(user).run(integers, { action: 'validate', payload: Buffer.from(list(20_000)) });
    order.push(user);
  };

  await Promise.all(['greedy', 'greedy', 'greedy', 'greedy', 'shop'].map(validate));

  expect(order.indexOf('shop')).toBe(1);
});

/** An Avro payload with this many rows of 1,000 characters. @param count in Avro's encoding */
const rowsOf = (count: string, length: number) => Buffer.concat([Buffer.from(count, 'hex'), Buffer.alloc(length + 1)]);
const longNames = codecOf('AVRO', {
  type: 'array',
  items: { type: 'record', name: 'Row', fields: [{ name: 'f'.repeat(993), type: 'int' }] },
});

test('a long JSON result is built in the worker thread, even if building it is fast', async () => {
  const clock = Object.assign(new NodeClock(), { monotonic: () => 0 });

  const decoded = new SharingRunner(clock, 'alice', () => {}).run(longNames, { action: 'decode', payload: rowsOf('9003', 200) });

  await expect(decoded).resolves.toHaveLength(200_001);
});

test('a valid payload whose JSON is too long is not reported as a schema mismatch', async () => {
  const payload = rowsOf('c0b802', 20_000);

  expect(await runnerOf('alice').run(longNames, { action: 'decodePart', id: 1, payload })).toEqual({
    error: expect.stringMatching(/^The data is too large to show as JSON.*decode=false/),
  });
  await expect(runnerOf('alice').run(longNames, { action: 'decode', payload })).rejects.toBeInstanceOf(PayloadLimitError);
});
