import { collectGarbage } from './heap-flags.ts';
import { setImmediate } from './real-timers.ts';

/** For tests of memory leaks: runs a full garbage collection, and returns whether it has freed the target of `reference`. */
export async function isCollected(reference: WeakRef<object>): Promise<boolean> {
  await new Promise((resolve) => setImmediate(resolve)); // A WeakRef keeps its target until the end of the turn.
  collectGarbage();
  return reference.deref() === undefined;
}
