/** How long a loop may run before it lets the browser handle clicks and key presses. */
const sliceMs = 8;

/** Lets the browser handle input regularly during a long loop. */
export class TimeSlice {
  #start = performance.now();

  /** Call this in each iteration of the loop. Returns undefined until the time slice is used up, and then a promise to await. */
  pause(): Promise<void> | undefined {
    if (performance.now() - this.#start < sliceMs) return undefined;
    return new Promise((resolve) =>
      setTimeout(() => {
        this.#start = performance.now();
        resolve();
      }),
    );
  }
}
