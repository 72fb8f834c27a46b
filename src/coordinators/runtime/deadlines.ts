import { IdMap } from '#platform';

interface Deadline {
  readonly key: string;
  readonly at: number;
}

/**
 * Priority queue of named deadlines, such as session timeouts. Moving a deadline must be fast, because every heartbeat moves a session
 * timeout. The old heap entry therefore stays in the heap, and is ignored when it reaches the top. The heap is rebuilt when most of its
 * entries are outdated.
 */
export class Deadlines {
  readonly #byKey = new IdMap<string, Deadline>();
  #heap: Deadline[] = [];

  set(key: string, at: number): void {
    const entry = { key, at };
    this.#byKey.set(key, entry);
    if (this.#heap.length > 64 && this.#heap.length > 4 * this.#byKey.size) this.#rebuild();
    else this.#push(entry);
  }

  cancel(key: string): void {
    this.#byKey.delete(key);
  }

  at(key: string): number | undefined {
    return this.#byKey.get(key)?.at;
  }

  get next(): number | undefined {
    this.#skipStale();
    return this.#heap[0]?.at;
  }

  /** Removes one expired deadline and returns its name. Undefined if no deadline has expired. */
  takeExpired(now: number): string | undefined {
    this.#skipStale();
    const first = this.#heap[0];
    if (first === undefined || first.at > now) return undefined;
    this.#pop();
    this.#byKey.delete(first.key);
    return first.key;
  }

  #skipStale(): void {
    while (this.#heap.length > 0 && this.#byKey.get(this.#heap[0]!.key) !== this.#heap[0]) this.#pop();
  }

  #rebuild(): void {
    this.#heap = [...this.#byKey.values()].sort((a, b) => a.at - b.at);
  }

  #push(entry: Deadline): void {
    const heap = this.#heap;
    let index = heap.length;
    heap.push(entry);
    while (index > 0) {
      const parent = (index - 1) >> 1;
      if (heap[parent]!.at <= entry.at) break;
      heap[index] = heap[parent]!;
      index = parent;
    }
    heap[index] = entry;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop()!;
    if (heap.length === 0) return;
    let index = 0;
    for (;;) {
      let child = 2 * index + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && heap[child + 1]!.at < heap[child]!.at) child++;
      if (heap[child]!.at >= last.at) break;
      heap[index] = heap[child]!;
      index = child;
    }
    heap[index] = last;
  }
}
