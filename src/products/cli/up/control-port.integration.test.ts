import { expect, onTestFinished, test } from 'vitest';
import { runMain } from '../testing.ts';

async function startInMemory(...flags: string[]) {
  const program = runMain(['up', '--memory', '--port=0', '--json', ...flags], { env: { KAFKA_CREATE_TOPICS: 'orders:1:3' } });
  onTestFinished(async () => {
    program.signal('SIGKILL');
    await program.ended;
  });
  await expect.poll(() => program.output, { timeout: 60_000 }).toContain('\n');
  return JSON.parse(program.output) as { controlUrl: string; http: string };
}

test('up --memory offers the operations of a test cluster, also while all its brokers are stopped', { timeout: 120_000 }, async () => {
  const { controlUrl, http } = await startInMemory();
  const call = async (name: string, body = {}) => {
    const response = await fetch(`${controlUrl}/${name}`, { method: 'POST', body: JSON.stringify(body) });
    const { result, error } = (await response.json()) as { result: unknown; error?: object };
    expect(error, name).toBeUndefined();
    return result;
  };
  const get = async (path: string) => (await fetch(`${http}${path}`, { headers: { connection: 'close' } })).json();
  const produce = async () => {
    const producer = runMain(['produce', 'orders', '-b', new URL(http).host]);
    producer.type('placed\n');
    producer.endInput();
    expect([await producer.ended, producer.errors]).toEqual([0, 'Wrote 1 record to orders.\n']);
  };

  const injection = await call('inject', { fault: { api: 'Produce', error: 'NOT_LEADER_OR_FOLLOWER', times: 2 } });
  await produce();
  expect(await call('faultHits', { injection })).toBe(2);
  expect(await call('requests', { filter: { api: 'Produce' } })).toMatchObject([{ fault: 'error' }, { fault: 'error' }, { fault: null }]);

  for (const [broker, name, more] of [[2, 'pauseBroker', {}] as const, [3, 'isolateBroker', { from: 'brokers' }] as const]) {
    await call('moveLeader', { topic: 'orders', partition: 0, broker });
    await call(name, { broker, ...more });
    if (name === 'pauseBroker') expect(await get('/v1/faults')).toMatchObject({ brokers: [{}, { state: 'paused' }, {}] });
    await expect
      .poll(() => get('/v1/topics/orders/partitions'), { timeout: 30_000 })
      .toMatchObject({ partitions: [{ leader: expect.toSatisfy((id) => id && id !== broker) }] });
    await call('healBroker', { broker });
    await call('startBroker', { broker });
  }

  await call('stopBroker', { broker: 1 });
  for (const broker of [2, 3]) await call('killBroker', { broker });
  await expect(get('/healthz')).rejects.toThrow();
  for (const broker of [1, 2, 3]) await call('startBroker', { broker });
  expect(await get('/v1/topics/orders/records')).toMatchObject({ records: [{ value: 'placed' }] });

  await call('advanceTime', { ms: 8 * 86_400_000 });
  expect(await call('now')).toBeGreaterThan(Date.now() + 7 * 86_400_000);
  expect(await get('/v1/topics/orders/records')).toMatchObject({ records: [] });

  await produce();
  await call('killBroker', { broker: 1 });
  await call('reset');
  expect(await get('/v1/topics/orders/records')).toMatchObject({ records: [] });
  expect(await call('now')).toBeLessThanOrEqual(Date.now());
});

test.each([
  [['--control-port=0'], '--control-port=0: needs --memory'],
  [
    ['--memory', '--control-port=0', '--config=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer'],
    'cannot be combined with TLS, logins or ACLs',
  ],
])('up %j has no control port, and says why', async (flags, message) => {
  const program = runMain(['up', '--port=0', ...flags]);

  expect([await program.ended, program.errors]).toEqual([2, expect.stringContaining(message)]);
});
