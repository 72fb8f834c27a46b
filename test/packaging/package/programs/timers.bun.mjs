import { expect, jest, test } from 'bun:test';
import { startCluster } from 'kafka-lite-cluster';

test("Bun's fake timers, which stop all timers of the process, are rejected at once", async () => {
  jest.useFakeTimers();
  const error = await startCluster().catch((reason) => reason);
  jest.useRealTimers();

  expect(error.message).toContain('Call useRealTimers()');
});
