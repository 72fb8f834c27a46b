/** A broker writes dead letters with its own rights. The configs of a group must not lend these rights to a user. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type KafkaCluster, startCluster } from '../../../src/index.ts';

const acls = [
  { user: 'worker', topic: 'salaries', group: '*', consumer: true },
  { user: 'mallory', group: 'own-*', allow: ['alter-configs', 'describe-configs'] },
  { user: 'mallory', topic: 'dlq.mallory*', allow: ['read', 'write'] },
] as const;
const configs = { 'errors.deadletterqueue.group.enable': 'true' };
let cluster: KafkaCluster;

beforeAll(async () => {
  cluster = await startCluster({
    security: { users: { worker: 'secret', mallory: 'secret' }, acls, tls: false },
    config: { 'errors.deadletterqueue.auto.create.topics.enable': true },
    topics: { salaries: 1, 'dlq.others': { configs }, 'dlq.mallory': { configs } },
  });
}, 60_000);
afterAll(() => cluster?.close());

async function send(user: string, method: string, path: string, body?: object) {
  const headers = { authorization: `Basic ${btoa(`${user}:secret`)}`, ...(body && { 'content-type': 'application/json' }) };
  const response = await fetch(`${cluster.httpUrl}${path}`, { method, headers, body: body === undefined ? null : JSON.stringify(body) });
  return { status: response.status, text: await response.text() };
}

const configure = (group: string, topic: string) =>
  send('mallory', 'PATCH', `/v1/groups/${group}/settings`, {
    'errors.deadletterqueue.topic.name': topic,
    'errors.deadletterqueue.copy.record.enable': 'true',
    'share.auto.offset.reset': 'earliest',
  });

test.each([
  { topic: 'dlq.others', status: 403, text: 'needs WRITE' },
  { topic: ' dlq.others', status: 403, text: 'needs WRITE' },
  { topic: 'dlq.mallory-new', status: 403, text: 'needs CREATE' },
  { topic: 'dlq.mallory', status: 204, text: '' },
])('choosing the dead-letter topic $topic with ALTER_CONFIGS on the group returns $status', async ({ topic, status, text }) => {
  expect(await configure('own-unused', topic)).toEqual({ status, text: expect.stringContaining(text) });
});

test('dead letters have no value until the user who configures the group may read their topic', async () => {
  await configure('own-payroll', 'dlq.mallory');
  const reject = async (value: string) => {
    await cluster.produce('salaries', value);
    const { text } = await send('worker', 'POST', '/v1/groups/own-payroll/claims?topic=salaries&wait=10');
    expect(
      await send('worker', 'POST', '/v1/groups/own-payroll/claims/acknowledge', { claim: JSON.parse(text).claim, type: 'reject' }),
    ).toMatchObject({ status: expect.toBeOneOf([200, 204]) });
  };

  await reject('hidden');
  await cluster.waitFor.records('dlq.mallory', { n: 1 });
  await cluster.setAcls([...acls, { user: 'mallory', topic: 'salaries', allow: ['read'] }]);
  await reject('visible');

  expect((await cluster.records('dlq.mallory', { n: 2 })).map(({ value }) => value)).toEqual([null, 'visible']);
});
