import type { Readable } from 'node:stream';

/** Maximum number of unread chunks that a stream buffers before they are joined into one chunk. */
const maxParts = 32;

/**
 * Joins the chunks that are buffered in a byte stream. Node limits only their total size, but each chunk needs more than 200 bytes of
 * memory. So a client that sends one byte at a time could use up 13 MB for each stream that nobody reads.
 */
export function joinUnreadParts(stream: Readable): void {
  if (stream.readableLength <= maxParts) return;
  // In Node's list of buffered chunks, the entries that were already read are null. They come before the unread chunks.
  const slots = (stream as { readableBuffer?: unknown }).readableBuffer;
  if (!Array.isArray(slots) || !Buffer.isBuffer(slots.at(-maxParts - 1))) return;
  const parts: Buffer[] = slots.splice(slots.lastIndexOf(null) + 1);
  // Allocate outside Node's buffer pool, because a slice of the pool would keep the whole pool in memory.
  const joined = Buffer.allocUnsafeSlow(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) at += part.copy(joined, at);
  slots.push(joined);
}

/** Applies {@link joinUnreadParts} whenever the stream receives bytes. */
export function keepUnreadPartsJoined(stream: Readable): void {
  stream.push = pushAndJoin;
}

function pushAndJoin(this: Readable, part: unknown, encoding?: BufferEncoding): boolean {
  const wantsMore = (Object.getPrototypeOf(this) as Readable).push.call(this, part, encoding);
  joinUnreadParts(this);
  return wantsMore;
}
