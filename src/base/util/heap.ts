/** Priority queue, implemented as a binary heap. Items with equal priority are removed in no particular order. */
export class Heap<Item extends object> {
  readonly #isBefore: (a: Item, b: Item) => boolean;
  readonly #items: Item[] = [];

  constructor(isBefore: (a: Item, b: Item) => boolean) {
    this.#isBefore = isBefore;
  }

  get size(): number {
    return this.#items.length;
  }

  /** Returns the first item without removing it. */
  peek(): Item | undefined {
    return this.#items[0];
  }

  push(item: Item): void {
    const heap = this.#items;
    let index = heap.length;
    heap.push(item);
    while (index > 0) {
      const parent = (index - 1) >> 1;
      if (!this.#isBefore(item, heap[parent]!)) break;
      heap[index] = heap[parent]!;
      index = parent;
    }
    heap[index] = item;
  }

  pop(): Item | undefined {
    const heap = this.#items;
    const first = heap[0];
    const last = heap.pop();
    if (first === undefined || last === undefined || first === last) return first;
    this.#sink(last);
    return first;
  }

  /** Removes all items for which `unwanted` returns true. */
  removeWhere(unwanted: (item: Item) => boolean): void {
    const kept = this.#items.filter((item) => !unwanted(item));
    this.#items.length = 0;
    for (const item of kept) this.push(item);
  }

  #sink(item: Item): void {
    const heap = this.#items;
    let index = 0;
    for (;;) {
      let child = 2 * index + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && this.#isBefore(heap[child + 1]!, heap[child]!)) child++;
      if (!this.#isBefore(heap[child]!, item)) break;
      heap[index] = heap[child]!;
      index = child;
    }
    heap[index] = item;
  }
}
