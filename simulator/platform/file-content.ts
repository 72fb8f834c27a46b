import { type ByteRange, SparseBytes } from '#platform/embedded/sparse-bytes.ts';

/** The content of a simulated file, with the operations that crashes and bit rot need. */
export class FileContent extends SparseBytes {
  /** Copies the allocated ranges between two positions. */
  extract(position: number, end: number): ByteRange[] {
    return [...this.allocatedRanges(position, Math.min(end, this.size))].map((piece) => ({
      position: piece.position,
      bytes: Buffer.from(piece.bytes),
    }));
  }

  /** Overwrites the range between two positions with zeros. */
  clear(position: number, end: number): void {
    for (const piece of this.allocatedRanges(position, Math.min(end, this.size))) piece.bytes.fill(0);
  }

  /** Returns the length of the common prefix of this content and `other`, in bytes. */
  commonPrefix(other: SparseBytes): number {
    const [one, two] = [this.read(0, this.size), other.read(0, other.size)];
    const different = one.findIndex((byte, at) => byte !== two[at]);
    return different < 0 ? one.length : different;
  }

  /** @param position must be below `size` */
  flipBit(position: number, bit: number): void {
    this.write(Uint8Array.of(this.read(position, 1)[0]! ^ (1 << bit)), position);
  }
}
