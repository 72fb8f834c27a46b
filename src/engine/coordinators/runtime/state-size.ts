/** Estimated memory of a part of a coordinator's state, in bytes. Every change is also added to the parent total (`whole`). */
export class StateSize {
  #bytes = 0;
  #whole: StateSize | undefined;

  get bytes(): number {
    return this.#bytes;
  }

  add(bytes: number): void {
    this.#bytes += bytes;
    this.#whole?.add(bytes);
  }

  /**
   * Moves this size from its current parent total to the new parent, `whole`. Pass undefined if this part of the state is no longer in use.
   */
  moveTo(whole: StateSize | undefined): void {
    if (whole === this.#whole) return;
    this.#whole?.add(-this.#bytes);
    this.#whole = whole;
    whole?.add(this.#bytes);
  }
}
