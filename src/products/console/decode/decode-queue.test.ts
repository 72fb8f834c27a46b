import { expect, test } from 'vitest';
import { DecodeQueue } from './decode-queue.ts';

/** A queue whose server echoes at most `maxResults` items, and fails for the item `bad`. */
function createQueue(maxResults: number) {
  const sizes: number[] = [];
  const decodeData = async ({ data }: { data: readonly { base64: string }[] }) => {
    sizes.push(data.length);
    if (data.some(({ base64 }) => base64 === 'bad')) throw new Error('failed');
    return { results: data.slice(0, maxResults).map(({ base64 }) => ({ json: base64 })), messages: [] };
  };
  return { sizes, queue: new DecodeQueue({ decodeData }, { topic: 'orders' }) };
}

test('the queue sends its items in one request, and resends the items that the response omits', async () => {
  const { queue, sizes } = createQueue(2);

  const results = await Promise.all(['a', 'b', 'c'].map((base64) => queue.decode({ base64 })));

  expect(results).toEqual([{ json: 'a' }, { json: 'b' }, { json: 'c' }]);
  expect(sizes).toEqual([3, 1]);
});

test('a large item gets its own request, and a failed request rejects only its items', async () => {
  const { queue, sizes } = createQueue(10);

  const results = await Promise.allSettled(['bad', 'x'.repeat(2_000_000), 'c'].map((base64) => queue.decode({ base64 })));

  expect(results.map(({ status }) => status)).toEqual(['rejected', 'fulfilled', 'fulfilled']);
  expect(sizes).toEqual([1, 1, 1]);
});
