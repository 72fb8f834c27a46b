/** The obvious tests of the services. None knows about faults, and each faulty service passes its test without them. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterOptions, KafkaCluster } from '#embed';
import type { Order, Store } from './service.ts';

interface Scenario {
  readonly topics: NonNullable<ClusterOptions['topics']>;
  test(cluster: KafkaCluster, store: Store): Promise<void>;
}

const first = { id: 'a', customer: 'ada', cents: 250 };
const second = { id: 'b', customer: 'ada', cents: 500 };
const topics = { orders: 1, invoices: 1 };

const recordOf = (order: Order) => ({ key: order.customer, value: order });
const invoiceOf = ({ id, cents }: Order, more: object = {}) => ({ order: id, cents, ...more });

async function placeOrders(cluster: KafkaCluster, orders = [first, second]): Promise<void> {
  await cluster.waitFor.group('billing', 'stable');
  await cluster.produce('orders', orders.map(recordOf));
}

async function expectInvoices(cluster: KafkaCluster, expected: unknown[]): Promise<void> {
  const invoices = await cluster.records('invoices', { n: expected.length });
  assert.deepEqual(
    invoices.map(({ value }) => JSON.parse(String(value))),
    expected,
  );
}

/** Places two orders, and expects these invoices. */
const billing = (...expected: unknown[]): Scenario => ({
  topics,
  async test(cluster) {
    await placeOrders(cluster);
    await expectInvoices(cluster, expected);
  },
});

const invoices = billing(invoiceOf(first), invoiceOf(second));

/** Places orders for 750 cents, waits in the given way, and expects their sum in the store. */
const revenue = (wait: (cluster: KafkaCluster, store: Store) => Promise<unknown>, orders = [first, second]): Scenario => ({
  topics,
  async test(cluster, store) {
    await placeOrders(cluster, orders);
    await wait(cluster, store);
    assert.equal(store.get('revenue'), 750);
  },
});

const waitForLag = (cluster: KafkaCluster) => cluster.waitFor.lag('billing', 0);

/** Expects an order of invoices only within each customer. */
const customers = (members: number): Scenario => ({
  topics: { orders: 3, invoices: 3 },
  async test(cluster) {
    const orders = ['ada', 'bob', 'eve', 'ada', 'bob', 'eve'].map((customer, index) => ({ id: `o${index}`, customer, cents: 100 }));
    await cluster.waitFor.group('billing', 'stable', { members });
    await cluster.produce('orders', orders.map(recordOf));
    const found = await cluster.records('invoices', { n: orders.length });
    assert.deepEqual(
      found.toSorted((a, b) => a.key!.localeCompare(b.key!)).map(({ value }) => JSON.parse(String(value))),
      orders.toSorted((a, b) => a.customer.localeCompare(b.customer)).map((order) => invoiceOf(order)),
    );
  },
});

export const scenarios: Readonly<Record<string, Scenario>> = {
  invoices,
  compacted: { ...invoices, topics: { ...topics, orders: { config: { 'cleanup.policy': 'compact' } } } },
  totals: billing(invoiceOf(first, { total: 250 }), invoiceOf(second, { total: 750 })),
  numbers: billing(invoiceOf(first, { number: 1 }), invoiceOf(second, { number: 2 })),
  changes: billing('changed', 'changed'),
  customers: customers(1),
  'two-members': customers(2),
  'waits-for-lag': revenue(waitForLag),
  'two-customers': revenue(waitForLag, [first, { ...second, customer: 'bob' }]),
  'three-totals': revenue(
    waitForLag,
    ['a', 'b', 'c'].map((id) => ({ ...first, id })),
  ),
  'has-dead-letters': { ...invoices, topics: { ...topics, 'dead-letters': 1 } },
  'has-retries': {
    topics: { ...topics, retries: 1 },
    async test(cluster, store) {
      await cluster.waitFor.group('retrying', 'stable');
      await revenue(waitForLag).test(cluster, store);
    },
  },
  stamped: {
    topics,
    async test(cluster) {
      await placeOrders(cluster);
      const found = await cluster.records('invoices', { n: 2 });
      assert.deepEqual(
        found.map(({ value }) => JSON.parse(String(value)).order),
        ['a', 'b'],
      );
    },
  },
  outbox: {
    topics: { invoices: 1, status: 1 },
    async test(cluster, store) {
      for (const { id, cents } of [first, second]) store.set(id, cents);
      await expectInvoices(cluster, [invoiceOf(first), invoiceOf(second)]);
    },
  },
  sleeps: revenue(() => sleep(500)),
  // The timeout and the interval are those of vi.waitFor.
  polls: revenue(async (_, store) => {
    for (let waitedMs = 0; waitedMs < 1_000 && store.get('revenue') !== 750; waitedMs += 50) await sleep(50);
  }),
  'two-stages': {
    topics: { ...topics, checked: 1 },
    async test(cluster) {
      await cluster.waitFor.group('checking', 'stable');
      await invoices.test(cluster, new Map());
    },
  },
  'dead-letters': {
    topics: { ...topics, 'dead-letters': 1 },
    async test(cluster) {
      await cluster.waitFor.group('billing', 'stable');
      await cluster.produce('orders', [recordOf(first), { key: 'bob', value: 'no JSON' }, recordOf(second)]);
      await expectInvoices(cluster, [invoiceOf(first), invoiceOf(second)]);
      assert.deepEqual(
        (await cluster.records('dead-letters', { n: 1 })).map(({ value }) => value),
        ['no JSON'],
      );
    },
  },
  payment: {
    topics: { ...topics, payments: 1 },
    async test(cluster) {
      await placeOrders(cluster, [first]);
      await sleep(200);
      await cluster.produce('payments', recordOf(first));
      await expectInvoices(cluster, [invoiceOf(first)]);
    },
  },
};
