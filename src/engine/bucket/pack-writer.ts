import { awaitLater } from '#util';
import type { Bucket } from './bucket.ts';
import type { Extent } from './format.ts';
import { packName } from './names.ts';

/** An extent before it has a place in a pack. */
export type NewExtent = Omit<Extent, 'object' | 'position' | 'bytes' | 'objectBytes'>;

/** Each running upload holds one pack in memory. */
const maxRunningUploads = 2;

/** Writes the extents of one entry into as few packs as possible. Extents of different logs can share a pack. */
export class PackWriter {
  /** Size of all added extents. */
  bytes = 0;
  packCount = 0;
  readonly #bucket: Bucket;
  readonly #sequence: number;
  readonly #packBytes: number;
  readonly #extents: Extent[] = [];
  readonly #uploads: Promise<void>[] = [];
  #pack: { object: string; parts: Buffer[]; bytes: number; extents: Omit<Extent, 'objectBytes'>[] } | undefined;

  /** @param packBytes size at which a pack is complete */
  constructor(bucket: Bucket, sequence: number, packBytes: number) {
    this.#bucket = bucket;
    this.#sequence = sequence;
    this.#packBytes = packBytes;
  }

  /** Adds an extent. Waits while too many uploads are running. */
  async add(extent: NewExtent, records: Buffer): Promise<void> {
    const { seal, random, clock } = this.#bucket;
    const pack = (this.#pack ??= { object: packName(this.#sequence, random.bytes(8)), parts: [], bytes: 0, extents: [] });
    const place = { object: pack.object, position: pack.bytes };
    const parts = seal.seal(records, place);
    const bytes = parts.reduce((sum, { length }) => sum + length, 0);
    // Copy the records if they are a small slice of a large buffer, such as a block of the log's in-memory cache. The slice would keep the
    // whole buffer in memory.
    pack.parts.push(...(records.length < records.buffer.byteLength / 2 ? [Buffer.concat(parts)] : parts));
    pack.extents.push({ ...extent, ...place, bytes });
    pack.bytes += bytes;
    this.bytes += bytes;
    if (pack.bytes >= this.#packBytes) await this.#upload();
    await clock.scheduler.pause();
  }

  /** Resolves when all packs are in the bucket. */
  async finish(): Promise<Extent[]> {
    await this.#upload();
    await Promise.all(this.#uploads);
    return this.#extents;
  }

  async #upload(): Promise<void> {
    const pack = this.#pack;
    if (pack === undefined) return;
    this.#pack = undefined;
    if (this.#uploads.length === maxRunningUploads) await this.#uploads.shift();
    for (const extent of pack.extents) this.#extents.push({ ...extent, objectBytes: pack.bytes });
    this.packCount++;
    this.#uploads.push(awaitLater(this.#bucket.put(pack.object, pack.parts)));
  }
}
