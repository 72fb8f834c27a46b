/** The routes and commands for transactions, with kafkajs and transactions that really hang. */
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { abortHangingTransaction, abortTransaction, findHangingTransactions } from '#admin';
import { runInProcess } from '#cli/testing-in-process.ts';
import { type Cluster, ClusterWithTimeouts } from '#client';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { BrokersInProcess } from '../support/brokers-in-process.ts';
import { openTransaction, writeUnverified } from '../support/transactions.ts';

let brokers: BrokersInProcess;
let api: KafkaHttp;

beforeAll(async () => {
  brokers = await BrokersInProcess.start(1, {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
    'transaction.state.log.num.partitions': '2',
    'offsets.topic.num.partitions': '1',
  });
  api = createClient(brokers.url(0, ''));
});
afterAll(() => brokers?.[Symbol.asyncDispose]());

const command = (line: string) => runInProcess([...line.split(' '), `--bootstrap-server=${brokers.bootstrap}`]);
const stateOf = async (transactionalId: string) => (await api.getTransaction({ transactionalId })).state;
const startOf = (topic: string) => ({ topic, partition: 0, startOffset: 0 });

/** Creates a topic, and a group with the same name at its start. */
async function createTopic(name: string): Promise<void> {
  await api.createTopic({ name, partitions: 1 });
  await api.commitGroupOffsets({ group: name, offsets: [{ topic: name, partition: 0, offset: 0 }] });
}

async function isBlocked(group: string): Promise<boolean> {
  const { lastStableOffset, logEndOffset } = (await api.getGroup({ group })).offsets[0]!;
  return lastStableOffset !== logEndOffset;
}

/** The cluster as the broker sees it, without retries. `before` runs before each request, and can change the response. */
function intercept(before: (api: string) => Promise<unknown>): Cluster {
  const { cluster } = brokers.brokers[0]!;
  const intercepted = new ClusterWithTimeouts(cluster, 0, 10_000);
  vi.spyOn(intercepted, 'send').mockImplementation(
    async (to, api, request) => ((await before(api.name)) ?? (await cluster.send(to, api, request))) as never,
  );
  return intercepted;
}

test('an open transaction is listed first with the group that it blocks, and aborting it fences the producer', async () => {
  await createTopic('ledger');
  await (await openTransaction(brokers, 'accounts', 'ledger')).commit();
  await expect.poll(() => stateOf('accounts')).toBe('CompleteCommit');
  const transaction = await openTransaction(brokers, 'billing/1', 'ledger');

  expect((await api.listTransactions()).transactions).toMatchObject([
    { transactionalId: 'billing/1', state: 'Ongoing', open: true, ageMs: expect.any(Number), timeoutMs: 600_000, topics: ['ledger'] },
    { transactionalId: 'accounts', open: false, ageMs: null },
  ]);
  expect((await api.listTransactions({ open: true })).total).toBe(1);
  expect((await command('transaction describe billing/1')).output).toMatch(/^ledger +0 +2 +ledger$/m);
  expect(await command('transaction abort billing/1')).toMatchObject({ code: 2, errors: expect.stringContaining('fences its producer') });
  await api.abortTransaction({ transactionalId: 'billing/1', dryRun: true });
  expect(await isBlocked('ledger')).toBe(true);

  expect(await command('transaction abort billing/1 --yes')).toMatchObject({ code: 0, output: expect.stringContaining('is fenced') });

  expect(await isBlocked('ledger')).toBe(false);
  await expect(transaction.commit()).rejects.toThrow(/old epoch/);
});

test('an abort does not create a mistyped transactional id, and does not fence a producer without an open transaction', async () => {
  await createTopic('idle');
  await (await openTransaction(brokers, 'idle', 'idle')).commit();
  const { producerEpoch } = await api.getTransaction({ transactionalId: 'idle' });

  await expect(api.abortTransaction({ transactionalId: 'idel' })).rejects.toMatchObject({ status: 404 });
  await expect(api.abortTransaction({ transactionalId: 'idle' })).rejects.toMatchObject({ status: 409 });

  expect((await api.listTransactions({ search: 'id' })).transactions).toMatchObject([{ transactionalId: 'idle', producerEpoch }]);
});

test('an abort that loses the race against a commit does not report success', async () => {
  await createTopic('race');
  const transaction = await openTransaction(brokers, 'race', 'race');

  const cluster = intercept(async (api) => (api === 'InitProducerId' ? transaction.commit() : undefined));

  await expect(abortTransaction(cluster, 'race')).rejects.toThrow('may be committed');
});

test('a running transaction is not reported as hanging, and cannot be aborted as a hanging transaction', async () => {
  await createTopic('running');
  const transaction = await openTransaction(brokers, 'runner', 'running');

  expect(await api.findHangingTransactions()).toEqual({ hanging: [], unchecked: [] });
  await expect(api.abortHangingTransaction(startOf('running'))).rejects.toThrow('Abort it by its transactional id "runner"');

  expect(await isBlocked('running')).toBe(true);
  await transaction.commit();
});

test('a transaction that commits during the search is not reported as hanging', async () => {
  await createTopic('quick');
  const transaction = await openTransaction(brokers, 'quick', 'quick');
  const cluster = intercept(async (name) => {
    if (name !== 'ListTransactions' || !transaction.isActive()) return;
    await transaction.commit();
    await expect.poll(() => stateOf('quick')).toBe('CompleteCommit');
  });

  expect((await findHangingTransactions(cluster, 'quick')).hanging).toEqual([]);
});

test('aborting a hanging transaction is refused while a transaction coordinator is offline', async () => {
  await createTopic('offline');
  const transaction = await openTransaction(brokers, 'offline', 'offline');
  const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, errorCode: 'NOT_LEADER_OR_FOLLOWER' }));
  const responses: Record<string, unknown> = {
    ListTransactions: { errorCode: 'NONE', transactionStates: [] },
    ListOffsets: { topics: [{ name: '__transaction_state', partitions }] },
  };
  const cluster = intercept(async (name) => responses[name]);

  await expect(abortHangingTransaction(cluster, { ...startOf('offline'), startOffset: 0n })).rejects.toThrow('without all coordinators');
  await transaction.commit();
});

test.each([
  { topic: 'denied', resourceName: 'denied', error: 'a DENY ACL hides' },
  { topic: 'unlisted', resourceName: '*', error: 'needs DESCRIBE on all transactional ids' },
])(
  'a running transaction gets no abort marker if an ACL for $resourceName hides its transactional id',
  async ({ topic, resourceName, error }) => {
    await createTopic(topic);
    const transaction = await openTransaction(brokers, topic, topic);
    const acl = {
      resourceType: 'transactionalId',
      resourceName,
      principal: 'User:ANONYMOUS',
      operation: 'all',
      permission: 'deny',
    } as const;
    await api.createAcls({ acls: [acl] });

    await expect(api.abortHangingTransaction(startOf(topic))).rejects.toThrow(error);

    await api.deleteAcls({ user: 'ANONYMOUS' });
    await transaction.commit();
  },
);

test('`doctor` and `find-hanging` find the transaction of an unknown producer, and the command they suggest aborts it', async () => {
  await createTopic('orphan');
  await writeUnverified(brokers, 'orphan', { producerId: 4242n, producerEpoch: 0 });
  const abort = 'transaction abort --topic=orphan --partition=0 --start-offset=0';

  expect((await command('doctor')).output).toContain(abort);
  expect((await command('transaction find-hanging')).output).toContain(abort);
  expect((await command(`${abort}1 --yes`)).errors).toContain('Start offsets there: 0');
  expect(await command(`${abort} --yes`)).toMatchObject({ code: 0, output: 'Aborted the hanging transaction at offset 0 of orphan-0.\n' });

  expect(await isBlocked('orphan')).toBe(false);
  expect(await (await fetch(brokers.url(0, '/v1/topics/orphan/records?from=earliest'))).json()).toMatchObject({ records: [] });
});

test('aborting a hanging transaction caused by a late write fences the producer, so its next transaction stays atomic', async () => {
  await Promise.all(['late', 'next'].map(createTopic));
  const transaction = await openTransaction(brokers, 'late', 'next');
  const { producerId, producerEpoch } = await api.getTransaction({ transactionalId: 'late' });
  await writeUnverified(brokers, 'late', { producerId: BigInt(producerId), producerEpoch });

  expect((await api.findHangingTransactions()).hanging).toMatchObject([
    { ...startOf('late'), transactionalId: 'late', fencesProducer: true },
  ]);
  await api.abortHangingTransaction(startOf('late'));

  expect([await isBlocked('late'), await isBlocked('next')]).toEqual([false, false]);
  await expect(transaction.commit()).rejects.toThrow(/old epoch/);
});
