import { mock, test } from 'node:test';
import defineTests from './scenarios.cjs';

defineTests({
  test,
  load: () => import('kafka-lite-cluster'),
  fakeTimers: () => mock.timers.enable(),
  realTimers: () => mock.timers.reset(),
});
