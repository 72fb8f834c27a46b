import { setTimeout as sleep } from 'node:timers/promises';

/** How long a test waits for something that must happen. The limit only ends a hang, so it is far above the time on a busy machine. */
export const hangTimeoutMs = 60_000;

/** Waits until a condition is true. @throws after `forMs` milliseconds, with the result of `details` in the message */
export async function until(
  holds: () => boolean | Promise<boolean>,
  { forMs = hangTimeoutMs, details }: { forMs?: number; details?: () => string } = {},
): Promise<void> {
  const end = performance.now() + forMs;
  while (!(await holds())) {
    if (performance.now() > end) throw new Error(`the condition was still false after ${forMs} ms: ${details?.() ?? holds}`);
    await sleep(50);
  }
}
