import assert from 'node:assert/strict';
import { firstIndexWhere } from '#util';

/**
 * A sorted list of adjacent offset ranges. An update splits ranges at its first and last offset. Neighboring ranges whose values become
 * equal are merged, so the list stays short.
 */
export class OffsetRanges<Range extends { readonly firstOffset: bigint; readonly lastOffset: bigint }> {
  readonly #isEqual: (a: Range, b: Range) => boolean;
  #ranges: Range[] = [];

  /** @param isEqual whether two ranges are equal except for their offsets */
  constructor(isEqual: (a: Range, b: Range) => boolean) {
    this.#isEqual = isEqual;
  }

  [Symbol.iterator](): Iterator<Range> {
    return this.#ranges[Symbol.iterator]();
  }

  get length(): number {
    return this.#ranges.length;
  }

  get first(): Range | undefined {
    return this.#ranges[0];
  }

  get last(): Range | undefined {
    return this.#ranges.at(-1);
  }

  /** Returns the ranges that contain any of these offsets. */
  overlapping(firstOffset: bigint, lastOffset: bigint): Range[] {
    const from = this.#indexOf(firstOffset);
    const found: Range[] = [];
    for (let index = from; index < this.#ranges.length && this.#ranges[index]!.firstOffset <= lastOffset; index++)
      found.push(this.#ranges[index]!);
    return found;
  }

  /** Adds a range after the last one. */
  append(range: Range): void {
    const { last } = this;
    assert(last === undefined || range.firstOffset === last.lastOffset + 1n, 'a new range must start after the last one');
    if (last !== undefined && this.#isEqual(last, range)) this.#ranges[this.#ranges.length - 1] = { ...last, lastOffset: range.lastOffset };
    else this.#ranges.push(range);
  }

  /** Changes all ranges between two offsets. `change` gets only the parts within these offsets. */
  update(firstOffset: bigint, lastOffset: bigint, change: (range: Range) => Range): void {
    const from = this.#indexOf(firstOffset);
    let to = from;
    const changed: Range[] = [];
    for (; to < this.#ranges.length && this.#ranges[to]!.firstOffset <= lastOffset; to++) {
      const range = this.#ranges[to]!;
      if (range.firstOffset < firstOffset) changed.push({ ...range, lastOffset: firstOffset - 1n });
      const start = range.firstOffset < firstOffset ? firstOffset : range.firstOffset;
      const end = range.lastOffset > lastOffset ? lastOffset : range.lastOffset;
      changed.push(change({ ...range, firstOffset: start, lastOffset: end }));
      if (range.lastOffset > lastOffset) changed.push({ ...range, firstOffset: lastOffset + 1n });
    }
    // Include the neighboring ranges in the merge, because a changed range may now have the same values as its neighbor.
    const [start, end] = [Math.max(0, from - 1), Math.min(this.#ranges.length, to + 1)];
    const merged = this.#merge([...this.#ranges.slice(start, from), ...changed, ...this.#ranges.slice(to, end)]);
    this.#ranges.splice(start, end - start, ...merged);
  }

  /** Changes all ranges. */
  replaceAll(change: (range: Range) => Range): void {
    this.#ranges = this.#merge(this.#ranges.map(change));
  }

  /** Removes all offsets below this one. */
  removeBelow(offset: bigint): void {
    const from = this.#indexOf(offset);
    this.#ranges.splice(0, from);
    const { first } = this;
    if (first !== undefined && first.firstOffset < offset) this.#ranges[0] = { ...first, firstOffset: offset };
  }

  /** Combines neighbors that are equal. */
  #merge(ranges: readonly Range[]): Range[] {
    const merged: Range[] = [];
    for (const range of ranges) {
      const previous = merged.at(-1);
      if (previous !== undefined && this.#isEqual(previous, range))
        merged[merged.length - 1] = { ...previous, lastOffset: range.lastOffset };
      else merged.push(range);
    }
    return merged;
  }

  /** Returns the index of the first range that ends at or after this offset. */
  #indexOf(offset: bigint): number {
    return firstIndexWhere(this.#ranges.length, (index) => this.#ranges[index]!.lastOffset >= offset);
  }
}
