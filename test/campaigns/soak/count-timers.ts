/**
 * Loaded into each broker of the soak with `--import`. Writes the number of pending timers to the file `timers-PID` in the working directory,
 * every few seconds. Node's own count of active resources lacks them, because the timers of a broker do not keep its process alive.
 */
import { createHook } from 'node:async_hooks';
import { renameSync, writeFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

if (isMainThread) {
  const pending = new Set<number>();
  createHook({
    init: (id, type) => void (type === 'Timeout' && pending.add(id)),
    destroy: (id) => void pending.delete(id),
    // Tracking promises would change the memory and the speed of the broker.
    trackPromises: false,
  }).enable();
  const path = `timers-${process.pid}`;
  setInterval(() => {
    writeFileSync(`${path}.new`, String(pending.size));
    renameSync(`${path}.new`, path);
  }, 5000).unref();
}
