/** Explores a test of the outbox, and prints the verdict like `explore --json`. The argument names the bug. */
import assert from 'node:assert/strict';
import { ExploreError, type ExploreRun, startCluster } from '#embed';
import { until } from '../../support/until.ts';
import { orders, resetOrders } from './examples.ts';
import { createPool } from './libraries.ts';
import { startOrders } from './orders.ts';

const database = process.env['DATABASE_URL']!;
const pool = createPool(database);
await using cluster = await startCluster({ topics: ['orders'] });

async function publishesEachOrder(run: ExploreRun): Promise<void> {
  await pool.query(resetOrders);
  const databaseUrl = await run.proxy(database);
  let url = '';
  await run.start(async () => {
    const service = await startOrders({ brokers: cluster.brokers, databaseUrl, port: 0, bug: process.argv[2] });
    url = service.url;
    return service;
  });

  // Repeat a failed request, as a client would.
  for (const order of orders) {
    const post = () => fetch(url, { method: 'POST', body: JSON.stringify(order) });
    await until(async () => (await post().catch(() => undefined))?.status === 201);
  }

  const events = await cluster.records('orders', { n: orders.length });
  assert.deepEqual(
    events.map(({ value }) => JSON.parse(value!)),
    orders,
  );
}

try {
  console.log(JSON.stringify({ passed: true, ...(await cluster.explore(publishesEachOrder)) }));
} catch (error) {
  if (!(error instanceof ExploreError)) throw error;
  console.log(JSON.stringify({ passed: false, faults: error.faults, message: error.message }));
} finally {
  await pool.end();
}
