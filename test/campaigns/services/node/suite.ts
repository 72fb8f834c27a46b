/** The tests of the billing service, as a user would write them. run.ts starts this program, with a series as its argument. */
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import { useCluster } from '#embed/runners/node-test.ts';
import { hangTimeoutMs as timeout } from '../../../support/until.ts';
import type { TestSeries } from './run.ts';
import { type LoadedService, loadNodeService } from './services.ts';

const { client, start, brokers, count } = JSON.parse(process.argv[2]!) as TestSeries;

describe(`a cluster with ${brokers} brokers`, () => {
  // These hooks enclose all others, so that a test's time includes the reset.
  let startedAt = 0;
  beforeEach(() => {
    startedAt = performance.now();
  });
  afterEach(() => console.log(`test took ${performance.now() - startedAt} ms`));

  const cluster = useCluster({ brokers, topics: { orders: 3, invoices: 3 } });

  describe(`the billing service with ${client}, started ${start}`, () => {
    const [setUp, tearDown] = start === 'once' ? [before, after] : [beforeEach, afterEach];
    let service: LoadedService;
    before(async () => {
      service = await loadNodeService(client, {
        bootstrap: cluster.brokers.join(','),
        group: 'billing',
        input: 'orders',
        output: 'invoices',
      });
    });
    setUp(() => service.start(), { timeout });
    tearDown(() => service.stop(), { timeout });

    for (let cents = 1; cents <= count; cents++) {
      const id = `order-${cents}`;
      test(`${id} gets its invoice`, async () => {
        await cluster.waitFor.group('billing', 'stable', { timeout });

        await cluster.produce('orders', { key: id, value: JSON.stringify({ id, cents }) });

        const invoices = await cluster.waitFor.records('invoices', { until: ({ length }) => length > 0, timeout });
        assert.deepEqual(
          invoices.map(({ value }) => JSON.parse(String(value))),
          [{ order: id, cents }],
        );
      });
    }
  });
});
