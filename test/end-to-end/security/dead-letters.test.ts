/**
 * A broker writes dead letters with its own rights, and an admin resends them with theirs. Neither the configs of a group nor the headers of
 * a dead letter may lend these rights to a user.
 */
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type KafkaCluster, startCluster } from '../../../src/index.ts';
import { runCommand } from '../cluster.ts';

const acls = [
  { user: 'worker', topic: 'salaries', group: '*', consumer: true },
  { user: 'mallory', group: 'own-*', allow: ['alter-configs', 'describe-configs'] },
  { user: 'mallory', topic: 'dlq.mallory*', allow: ['read', 'write'] },
  { user: 'admin', topic: '*', allow: 'all' },
  { user: 'admin', group: '*', allow: 'all' },
  { user: 'admin', transactionalId: 'resend-of-*', allow: ['write'] },
  { user: 'mallory', topic: 'dlq.jobs', allow: ['write'] },
] as const;
const config = { 'errors.deadletterqueue.group.enable': 'true' };
let cluster: KafkaCluster;

beforeAll(async () => {
  cluster = await startCluster({
    security: { users: { worker: 'secret', mallory: 'secret', admin: 'secret' }, acls, tls: false },
    config: { 'errors.deadletterqueue.auto.create.topics.enable': true },
    topics: {
      salaries: 1,
      jobs: 1,
      payments: 1,
      'dlq.jobs': { partitions: 1, config },
      'dlq.others': { config },
      'dlq.mallory': { config },
    },
  });
}, 60_000);
afterAll(() => cluster?.close());

async function send(user: string, method: string, path: string, body?: object) {
  const headers = { authorization: `Basic ${btoa(`${user}:secret`)}`, ...(body && { 'content-type': 'application/json' }) };
  const response = await fetch(`${cluster.httpUrl}${path}`, { method, headers, body: body === undefined ? null : JSON.stringify(body) });
  return { status: response.status, text: await response.text() };
}

const configure = (group: string, topic: string) =>
  send('mallory', 'PATCH', `/v1/groups/${group}/config`, {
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

test('dead letters omit the record value until the user who configured the share group may read the source topic', async () => {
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

test("resending dead letters writes to the share group's source topic, but not to a topic named only in forged headers", async () => {
  const settings = { 'errors.deadletterqueue.topic.name': 'dlq.jobs', 'share.auto.offset.reset': 'earliest' };
  await send('admin', 'PATCH', '/v1/groups/packers/config', settings);
  await cluster.produce('jobs', 'real');
  const { claim } = JSON.parse((await send('admin', 'POST', '/v1/groups/packers/claims?topic=jobs&wait=10')).text);
  await send('admin', 'POST', '/v1/groups/packers/claims/acknowledge', { claim, type: 'reject' });
  await cluster.waitFor.records('dlq.jobs', { n: 1 });
  // This group reads the topic, but its dead letters go elsewhere.
  await send('admin', 'POST', '/v1/groups/payers/claims?topic=payments&wait=0.5');
  for (const group of ['packers', 'payers', 'missing']) {
    const headers = { '__dlq.errors.topic': 'payments', '__dlq.errors.partition': '0', '__dlq.errors.group': group };
    await send('mallory', 'POST', '/v1/topics/dlq.jobs/records', { value: 'forged', headers });
  }
  const claimed = {
    '__dlq.errors.topic': 'jobs',
    '__dlq.errors.partition': '0',
    '__dlq.errors.offset': '0',
    '__dlq.errors.group': 'packers',
  };
  await send('mallory', 'POST', '/v1/topics/dlq.jobs/records', { value: 'made up', headers: claimed });
  const resend = async (body: object) => JSON.parse((await send('admin', 'POST', '/v1/topics/dlq.jobs/records/resend', body)).text);

  expect(await resend({})).toMatchObject({
    resent: [{ topic: 'jobs', records: 1 }],
    skipped: [
      { unconfirmedTopic: 'payments', records: 3 },
      { unconfirmedTopic: 'jobs', records: 1 },
    ],
  });
  expect(await cluster.records('payments')).toEqual([]);
  expect(await resend({ allowedTopics: ['payments'] })).toMatchObject({ resent: [{ topic: 'payments', records: 3 }] });
});

test.each([
  { action: 'resend', topic: 'dlq.mallory', body: {}, advice: "--allow=write --transactional-id='resend-of-dlq.mallory*'" },
  { action: 'copy', topic: 'dlq.mallory', body: { to: 'dlq.mallory-copy' }, advice: '--transactional-id=copy-to-dlq.mallory-copy' },
])('without its transactional id, a $action names a command that allows it', async ({ action, topic, body, advice }) => {
  await cluster.setAcls([
    ...acls,
    { user: 'mallory', group: 'resend-of-*', allow: ['read'] },
    { user: 'admin', cluster: true, allow: 'all' },
  ]);
  await send('admin', 'POST', '/v1/topics', { name: 'dlq.mallory-copy', partitions: 9 });
  const request = () => send('mallory', 'POST', `/v1/topics/${topic}/records/${action}`, body);

  const refusal = await request();
  const [, command] = /"kafka-lite-cluster (.*)"/.exec(JSON.parse(refusal.text).detail) ?? [];
  expect([refusal.status, command]).toEqual([403, expect.stringContaining(advice)]);
  await using directory = await mkdtempDisposable(join(tmpdir(), 'dead-letters-'));
  const login = join(directory.path, 'admin.properties');
  await writeFile(login, 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.username=admin\nsasl.password=secret\n');
  const words = command!.replace('NAME', 'mallory').replace('HOST:PORT', cluster.bootstrap).replaceAll("'", '').split(' ');
  const program = runCommand([...words, `--command-config=${login}`]);
  expect(await program.ended, program.errors).toBe(0);

  expect(await request()).toEqual({ status: 200, text: expect.not.stringContaining('"error"') });
});
