import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { keepUnreadPartsJoined } from './unread-parts.ts';

test('a stream that receives one byte at a time buffers only a few chunks, and loses no bytes', async () => {
  const stream = new Readable({ read() {} });
  keepUnreadPartsJoined(stream);
  const sent = Buffer.from(Array.from({ length: 10_000 }, (_, index) => index % 251));
  const received: Buffer[] = [];

  for (const [index, byte] of sent.entries()) {
    stream.push(Buffer.of(byte));
    if (index < 200 ? index % 2 === 1 : index % 100 === 0) received.push(stream.read(1));
  }
  stream.push(null);

  expect((stream as unknown as { readableBuffer: unknown[] }).readableBuffer.filter(Boolean).length).toBeLessThanOrEqual(32);
  expect(Buffer.concat([...received, ...(await stream.toArray())])).toEqual(sent);
});
