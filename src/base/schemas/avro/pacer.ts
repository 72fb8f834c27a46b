/**
 * Tells recursive generators when to yield. They do not yield for each item, because a yield passes through all enclosing generators, which
 * is slow in a deep schema.
 */
export class Pacer {
  #work = 0;

  isDue(work = 1): boolean {
    if ((this.#work += work) < 500) return false;
    this.#work = 0;
    return true;
  }
}
