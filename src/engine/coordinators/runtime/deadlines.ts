import { Heap, IdMap } from '#util';

interface Deadline {
  readonly key: string;
  readonly at: number;
}

const isEarlier = (a: Deadline, b: Deadline) => a.at < b.at;

/**
 * Priority queue of named deadlines, such as session timeouts. Moving a deadline must be fast, because every heartbeat moves a session
 * timeout. So a move does not remove the old heap entry. Outdated entries are skipped when they reach the top, and the heap is rebuilt when
 * most entries are outdated.
 */
export class Deadlines {
  readonly #byKey = new IdMap<string, Deadline>();
  #heap = new Heap(isEarlier);

  set(key: string, at: number): void {
    const entry = { key, at };
    this.#byKey.set(key, entry);
    if (this.#heap.size > 64 && this.#heap.size > 4 * this.#byKey.size) this.#rebuild();
    else this.#heap.push(entry);
  }

  cancel(key: string): void {
    this.#byKey.delete(key);
  }

  at(key: string): number | undefined {
    return this.#byKey.get(key)?.at;
  }

  get next(): number | undefined {
    this.#skipStale();
    return this.#heap.peek()?.at;
  }

  /** Removes one expired deadline and returns its name. Undefined if no deadline has expired. */
  takeExpired(now: number): string | undefined {
    this.#skipStale();
    const first = this.#heap.peek();
    if (first === undefined || first.at > now) return undefined;
    this.#heap.pop();
    this.#byKey.delete(first.key);
    return first.key;
  }

  #skipStale(): void {
    while (this.#heap.size > 0 && this.#byKey.get(this.#heap.peek()!.key) !== this.#heap.peek()) this.#heap.pop();
  }

  #rebuild(): void {
    this.#heap = new Heap(isEarlier);
    for (const entry of [...this.#byKey.values()].sort((a, b) => a.at - b.at)) this.#heap.push(entry);
  }
}
