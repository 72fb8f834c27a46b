// Lets the cluster find the bug of a service. See docs/explore.md.
const { startCluster } = require('kafka-lite-cluster');
const { Kafka, logLevel } = require('kafkajs');

let cluster;
beforeAll(async () => {
  cluster = await startCluster({ topics: ['payments'] });
});
beforeEach(() => cluster.reset());
afterAll(() => cluster.close());

/** @param credit adds a payment to a database, and returns the balance */
const exploreWallet = (credit) =>
  cluster.explore(async (run) => {
    const database = new Map();
    let balance;
    await run.start(async () => {
      const consumer = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING }).consumer({ groupId: 'wallet' });
      await consumer.subscribe({ topic: 'payments', fromBeginning: true });
      await consumer.run({ eachMessage: async ({ message }) => void (balance = credit(database, JSON.parse(message.value))) });
      return { stop: () => consumer.disconnect() };
    });

    await cluster.produce('payments', { value: { id: 'a', cents: 500 } });
    await cluster.waitFor.lag('wallet', 0);

    expect(balance).toBe(500);
  });

const sum = (database) => [...database.values()].reduce((total, cents) => total + cents, 0);

test('a wallet that stores payments by id survives all faults', () =>
  exploreWallet((database, { id, cents }) => sum(database.set(id, cents))));

test('a wallet that appends payments credits one twice', () =>
  expect(exploreWallet((database, { cents }) => sum(database.set(database.size, cents)))).rejects.toThrow('deliver a record twice'));
