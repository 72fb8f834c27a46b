/**
 * Tells recursive steps when to yield. A yield passes through every open generator, so yielding for each item would be slow in a deep
 * schema.
 */
export class Pacer {
  #work = 0;

  isDue(work = 1): boolean {
    if ((this.#work += work) < 500) return false;
    this.#work = 0;
    return true;
  }
}
