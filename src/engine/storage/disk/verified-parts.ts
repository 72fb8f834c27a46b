import { firstIndexWhere } from '#util';

/**
 * The parts of a log file whose batches are known to have a correct checksum. Each part is a range of file positions. The ranges are in
 * ascending order, and do not touch each other.
 */
export class VerifiedParts {
  readonly #parts: { from: number; to: number }[] = [];

  /** Marks a part as verified. `to` is exclusive. */
  add(from: number, to: number): void {
    if (from >= to) return;
    const first = this.#firstEndingAt(from);
    const next = firstIndexWhere(this.#parts.length, (index) => this.#parts[index]!.from > to);
    const merged =
      first < next ? { from: Math.min(from, this.#parts[first]!.from), to: Math.max(to, this.#parts[next - 1]!.to) } : { from, to };
    this.#parts.splice(first, next - first, merged);
  }

  /** Marks a part as not verified. `to` is exclusive. */
  remove(from: number, to: number): void {
    const first = this.#firstEndingAt(from + 1);
    const next = firstIndexWhere(this.#parts.length, (index) => this.#parts[index]!.from >= to);
    if (first >= next) return;
    const rest = [
      { from: this.#parts[first]!.from, to: from },
      { from: to, to: this.#parts[next - 1]!.to },
    ];
    this.#parts.splice(first, next - first, ...rest.filter((part) => part.from < part.to));
  }

  /** Whether all bytes of a part are verified. `to` is exclusive. */
  includes(from: number, to: number): boolean {
    const part = this.#parts[this.#firstEndingAt(to)];
    return part !== undefined && part.from <= from;
  }

  /** Whether any byte of a part is verified. `to` is exclusive. */
  overlaps(from: number, to: number): boolean {
    const part = this.#parts[this.#firstEndingAt(from + 1)];
    return part !== undefined && part.from < to;
  }

  /** The verified parts below `end`, divided into ranges of at most `maxBytes`. */
  ranges(end: number, maxBytes: number): { from: number; to: number }[] {
    const ranges: { from: number; to: number }[] = [];
    for (const part of this.#parts) {
      const to = Math.min(part.to, end);
      for (let from = part.from; from < to; from += maxBytes) ranges.push({ from, to: Math.min(to, from + maxBytes) });
    }
    return ranges;
  }

  /** Index of the first part that ends at or after `position`. */
  #firstEndingAt(position: number): number {
    return firstIndexWhere(this.#parts.length, (index) => this.#parts[index]!.to >= position);
  }
}
