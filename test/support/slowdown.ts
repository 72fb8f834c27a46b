/** The CPU time of {@link runControl} on the machine for which the limits of the tests were chosen. */
const referenceMs = 16;
const samples = 7;

/**
 * Measures how many times more CPU time this machine needs for fixed work than the reference machine. Multiply a limit of CPU time by it,
 * and measure it next to the work that you judge: the speed of a rented machine changes with the load of its neighbours.
 * @returns at least 1
 */
export function measureSlowdown(): number {
  const times = Array.from({ length: samples }, () => {
    const before = threadCpuMs();
    runControl();
    return threadCpuMs() - before;
  });
  return Math.max(1, times.sort((a, b) => a - b)[samples >> 1]! / referenceMs);
}

/** CPU time that this thread has used, in milliseconds. */
export function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/** Allocates, prints, copies and parses, like a broker. Uses no code of the product, because a slower product must not raise its own limit. */
function runControl(): void {
  const items = Array.from({ length: 20_000 }, (_, index) => ({ index, share: index / 7 }));
  JSON.parse(Buffer.from(JSON.stringify(items)).toString());
}
