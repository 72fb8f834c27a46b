import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { type DecodedOf, decodeMessage, encodeMessage } from '#protocol';
import { bucketEntryHead, bucketEntryItems } from '#protocol/extensions/bucket-entry.ts';
import type { Steps } from '#util';

export type EntryHead = DecodedOf<typeof bucketEntryHead>;
export type Items = DecodedOf<typeof bucketEntryItems>;
/** One step in the history of a bucket. A catalog is stored as an entry that contains all logs and extents. */
export type Entry = EntryHead & Items;
export type PointReference = EntryHead['latestPoint'];
export type LogRange = Items['ranges'][number];
/**
 * A log in the bucket: one version of a partition's records. The log is closed and a new log starts if the partition is truncated, or is
 * uploaded again after compaction.
 */
export type LogHeader = Items['logs'][number];
/** Consecutive record batches of one log, stored as one block of a pack. */
export type Extent = Items['extents'][number];

/** Maximum number of items in one compressed frame. Larger frames would block the event loop for too long. */
const itemsPerFrame = 1000;

/** Encodes an entry as compressed frames: the head, then the items. */
export function* encodeEntry(entry: Entry): Steps<Buffer> {
  const frames = [toFrame(encodeMessage(bucketEntryHead, 0, entry))];
  const { ranges, logs, extents } = entry;
  for (let from = 0; from < Math.max(ranges.length, logs.length, extents.length); from += itemsPerFrame) {
    const part = <Item>(items: readonly Item[]) => items.slice(from, from + itemsPerFrame);
    frames.push(toFrame(encodeMessage(bucketEntryItems, 0, { ranges: part(ranges), logs: part(logs), extents: part(extents) })));
    yield;
  }
  return Buffer.concat(frames);
}

export function* decodeEntry(bytes: Buffer): Steps<Entry> {
  let at = 0;
  const nextFrame = () => {
    const start = at + 4;
    at = start + bytes.readUInt32BE(at);
    return inflateRawSync(bytes.subarray(start, at));
  };
  const head = decodeMessage(bucketEntryHead, 0, nextFrame());
  const [ranges, logs, extents]: [LogRange[], LogHeader[], Extent[]] = [[], [], []];
  while (at < bytes.length) {
    const items = decodeMessage(bucketEntryItems, 0, nextFrame());
    ranges.push(...items.ranges);
    logs.push(...items.logs);
    extents.push(...items.extents);
    yield;
  }
  return { ...head, ranges, logs, extents };
}

function toFrame(message: Buffer): Buffer {
  const frame = Buffer.concat([Buffer.alloc(4), deflateRawSync(message, { level: 1 })]);
  frame.writeUInt32BE(frame.length - 4);
  return frame;
}
