// The tests that run in each test runner. `fakeTimers` replaces every timer and clock that the runner can replace.
const assert = require('node:assert/strict');
const { get } = require('node:http');

const httpGet = (url) =>
  new Promise((resolve, reject) => {
    get(url, { agent: false }, async (response) => resolve(JSON.parse(Buffer.concat(await response.toArray())))).on('error', reject);
  });

/** Uses everything that waits: replication, timeouts, elections, the disk, and the libraries of the HTTP server. */
async function useEverything(cluster) {
  await cluster.produce('orders', ['paid', { value: new Uint8Array([33]) }]);
  const records = await cluster.records('orders', { n: 2 });
  assert.equal(records.map(({ value }) => value).join(), 'paid,!');
  assert.ok(records[0].timestamp > 1_700_000_000_000, 'the brokers use the real date');
  await assert.rejects(cluster.records('orders', { n: 3, timeout: 20 }), /timed out after 20 ms/);
  assert.equal((await httpGet(`${cluster.httpUrl}/v1/topics/orders/records?from=earliest`)).records.length, 2);
  assert.equal(JSON.stringify(await httpGet(`${cluster.schemaRegistryUrl}/subjects`)), '[]');
  const leader = await cluster.waitFor.leader('orders');
  await cluster.broker(leader).stop();
  await cluster.waitFor.leader('orders', { not: leader });
  await cluster.reset();
  await cluster.close();
}

const options = { brokers: 3, storage: 'disk', topics: ['orders'], timeout: 120_000 };

module.exports = function defineTests({ test, load, fakeTimers, realTimers }) {
  const withFakes = (name, work) => test(name, () => work().finally(realTimers));

  // This test must be the first one, because the package is loaded only once.
  if (process.env.FAKE_BEFORE_IMPORT !== undefined) {
    withFakes('a cluster works if the timers were faked before the import', async () => {
      fakeTimers();
      await useEverything(await (await load()).startCluster(options));
    });
    return;
  }

  withFakes('a cluster works if the timers were faked before its start', async () => {
    const { startCluster } = await load();
    fakeTimers();
    await useEverything(await startCluster(options));
  });

  withFakes('a cluster works if the timers were faked after its start', async () => {
    const cluster = await (await load()).startCluster(options);
    fakeTimers();
    await useEverything(cluster);
  });
};
