const blockSize = 64 * 1024;
/** Size of a new block. A small size saves memory if there are thousands of short files. */
const initialBlockSize = 512;

/** A range of bytes in a file, with its content. */
export interface ByteRange {
  position: number;
  bytes: Buffer;
}

/** In-memory content of a file. Blocks are allocated when they are first written. All other bytes read as zeros. */
export class SparseBytes {
  /** Blocks of up to {@link blockSize} bytes. The missing bytes of a shorter block are zeros. */
  readonly #blocks: (Buffer | undefined)[] = [];
  #size = 0;

  get size(): number {
    return this.#size;
  }

  write(bytes: Uint8Array, position: number): void {
    let done = 0;
    while (done < bytes.length) {
      const at = position + done;
      const offset = at % blockSize;
      const count = Math.min(bytes.length - done, blockSize - offset);
      this.#allocateBlock(Math.floor(at / blockSize), offset + count).set(bytes.subarray(done, done + count), offset);
      done += count;
    }
    this.#size = Math.max(this.#size, position + bytes.length);
  }

  /** Copies up to `length` bytes from `position`. Returns fewer bytes at the end of the file. */
  read(position: number, length: number): Buffer {
    const end = Math.min(position + length, this.#size);
    const bytes = Buffer.alloc(Math.max(0, end - position));
    for (const piece of this.allocatedRanges(position, end)) bytes.set(piece.bytes, piece.position - position);
    return bytes;
  }

  /** Truncates the content or extends it with zeros. */
  resize(size: number): void {
    if (size < this.#size) {
      const blocks = Math.ceil(size / blockSize);
      this.#blocks.length = Math.min(this.#blocks.length, blocks);
      const last = this.#blocks[blocks - 1];
      last?.fill(0, Math.min(last.length, size - (blocks - 1) * blockSize));
    }
    this.#size = size;
  }

  /** Yields the allocated ranges between two positions as views, without copying them. */
  protected *allocatedRanges(position: number, end: number): Generator<ByteRange> {
    for (let at = position; at < end;) {
      const offset = at % blockSize;
      const count = Math.min(end - at, blockSize - offset);
      const bytes = this.#blocks[Math.floor(at / blockSize)]?.subarray(offset, offset + count);
      if (bytes && bytes.length > 0) yield { position: at, bytes };
      at += count;
    }
  }

  /** Returns a block with at least `needed` bytes. If necessary, allocates or enlarges the block. */
  #allocateBlock(index: number, needed: number): Buffer {
    const block = this.#blocks[index];
    if (block && block.length >= needed) return block;
    let length = block?.length ?? initialBlockSize;
    while (length < needed) length *= 2;
    const larger = Buffer.alloc(length);
    if (block) larger.set(block);
    while (this.#blocks.length < index) this.#blocks.push(undefined);
    this.#blocks[index] = larger;
    return larger;
  }
}
