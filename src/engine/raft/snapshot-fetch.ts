import type { RaftContext } from './context.ts';
import type { RaftFetchSnapshotResponse, SnapshotId } from './types.ts';

/** Downloads a snapshot from the leader in chunks. Resumes after the bytes that an earlier attempt has fetched. */
export class SnapshotFetch {
  readonly id: SnapshotId;
  readonly #context: RaftContext;
  #position: number;
  #size = Number.POSITIVE_INFINITY;

  constructor(context: RaftContext, id: SnapshotId, position: number) {
    this.#context = context;
    this.id = id;
    this.#position = position;
  }

  /** Position of the next byte to fetch. */
  get position(): number {
    return this.#position;
  }

  /** Whether all bytes of the snapshot have been fetched. Their checksums may not be verified yet. */
  get isComplete(): boolean {
    return this.#position >= this.#size;
  }

  /** Writes a fetched chunk. Returns false if the chunk does not follow the previous chunk. In this case, the download must start again. */
  writeChunk(response: RaftFetchSnapshotResponse): boolean {
    const bytes = response.bytes ?? Buffer.alloc(0);
    const isOurs = response.snapshot.endOffset === this.id.endOffset && response.snapshot.epoch === this.id.epoch;
    if (!isOurs || response.position !== this.#position || (bytes.length === 0 && this.#position < response.size)) return false;
    this.#size = response.size;
    if (bytes.length > 0) {
      this.#context.emit({ type: 'writeSnapshot', snapshot: this.id, position: this.#position, bytes });
      this.#position += bytes.length;
    }
    if (this.isComplete) this.#context.emit({ type: 'finishSnapshot', snapshot: this.id });
    return true;
  }
}
