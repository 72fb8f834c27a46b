import { expect, test } from 'vitest';
import { batchOf, topicId } from '../testing.ts';
import { FrameBuilder, isIntactFrame, readFrameHeader } from './frame.ts';

function frameOf(...texts: string[]): Buffer {
  const builder = new FrameBuilder();
  const records = Buffer.concat(texts.map((text) => batchOf([text])));
  builder.add({ topicId, partition: 3, from: 5n, to: 7n, records });
  builder.add({ topicId, partition: 4, from: 9n, to: 8n, records: Buffer.alloc(0) });
  const frame = builder.finish(12);
  return Buffer.from(frame.subarray(0, readFrameHeader(frame)!.length));
}

test('a journal frame fails the integrity check if any one of its bits is flipped', () => {
  const frame = frameOf('a', 'b');
  expect(isIntactFrame(frame)).toBe(true);

  const changes = Array.from(frame.keys(), (at) => {
    const changed = Buffer.from(frame);
    changed[at]! ^= 1 << (at % 8);
    // Recovery does not read beyond the frame, and checks the magic and the length first.
    return readFrameHeader(changed)?.length === frame.length && isIntactFrame(changed);
  });

  expect(changes.filter(Boolean)).toEqual([]);
});
