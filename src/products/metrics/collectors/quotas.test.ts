import { expect, test } from 'vitest';
import type { ScrapeContext } from '../metric-samples.ts';
import { quotaCollector } from './quotas.ts';

/** Collects the metrics of clients with these throttle times. The current time is 10,000 ms. */
function collect(uses: readonly { clientId: string; throttledMs: number; throttledUntil: number }[], maxSeries = 10) {
  const values: string[] = [];
  const quotas = { all: [{ name: 'producer_byte_rate', uses: uses.map((use) => ({ user: 'alice', ...use })) }] };
  const samples = {
    set: ({ name }: { name: string }, value: number, ...labels: string[]) =>
      values.push(`${name.replace('kafkalite_quota_', '')} ${labels.slice(1).join(' ')} ${value}`),
  };
  const services = { quotas, clock: { monotonic: () => 10_000 } };
  quotaCollector().collect({ telemetry: { services }, samples, maxSeries } as unknown as ScrapeContext);
  return values;
}

const throttled = { clientId: 'now', throttledMs: 2500, throttledUntil: 11_000 };
const throttledEarlier = { clientId: 'earlier', throttledMs: 500, throttledUntil: 9000 };

test('metrics show the clients that have exceeded their quota, and whether they are throttled now', () => {
  expect(collect([throttled, throttledEarlier, { clientId: 'never', throttledMs: 0, throttledUntil: 0 }])).toEqual([
    'throttled_clients  1',
    'throttled alice now 1',
    'throttle_seconds_total alice now 2.5',
    'throttled alice earlier 0',
    'throttle_seconds_total alice earlier 0.5',
  ]);
});

test('if there are too many clients, metrics show only clients that are throttled now', () => {
  expect(collect([throttled, throttledEarlier], 1)).toEqual([
    'throttled_clients  1',
    'throttled alice now 1',
    'throttle_seconds_total alice now 2.5',
  ]);
});
