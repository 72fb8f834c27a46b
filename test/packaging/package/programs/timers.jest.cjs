const { Kafka, logLevel } = require('kafkajs');

require('./scenarios.cjs')({
  test,
  load: async () => require('kafka-lite-cluster'),
  fakeTimers: () => jest.useFakeTimers({ now: 0 }),
  realTimers: () => jest.useRealTimers(),
});

test("a client can log in over TLS, although the promises and errors of Node's modules belong to another context", async () => {
  jest.useRealTimers();
  const cluster = await require('kafka-lite-cluster').startCluster({ security: { users: { shop: 'secret' } }, timeout: 120_000 });
  const admin = new Kafka({ ...cluster.clientSettings('shop', { mechanism: 'PLAIN' }).kafkajs, logLevel: logLevel.NOTHING }).admin();

  expect((await admin.describeCluster()).brokers).toHaveLength(1);
  await expect(require('kafka-lite-cluster').startCluster({ port: cluster.ports[0] })).rejects.toThrow('the port is in use');

  await admin.disconnect();
  await cluster.close();
});
