import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { addAcls, removeAcls, removeCredentials, setPassword, toAclFilters } from '#admin';
import { TestCluster } from '#broker/restore/testing.ts';
import { RestorePoint } from '#bucket';
import { createTopic } from '#client';
import { startCluster } from '#embed';
import { type ObjectStore, openObjectStore } from '#platform';
import type { Acl } from '#security';
import { SimulatedWorld } from '#simulated';
import { hasOwnNetwork } from '../testing.ts';
import { runInProcess } from '../testing-in-process.ts';

const root = mkdtempSync(join(tmpdir(), 'kafka-lite-restore-'));
const original = join(root, 'bucket');
const key = 'ab'.repeat(32);
let betweenRecords: Date;
let lastPack: string;

/** Writes a backup of three brokers with two records. After them, one partition has no leader, and a third record follows. */
beforeAll(async () => {
  const old = new TestCluster(3, new SimulatedWorld({ seed: 1, wallStartMs: Date.now() - 60_000 }));
  old.key = Buffer.from(key, 'hex');
  await old.run(async () => {
    await old.start();
    await createTopic(old.client, { name: 'orders' });
    await createTopic(old.client, { name: 'unreplicated', partitions: 3, replicationFactor: 1 });
    await old.produce('orders', ['first']);
    await old.wait(600);
    betweenRecords = new Date(old.client.clock.now());
    await old.produce('orders', ['second']);
    await old.wait(600);
    lastPack = [...old.store.objects.keys()].findLast((name) => name.startsWith('packs/'))!;
    old.hosts[old.brokers[0]!.raft.leader.leaderId === 3 ? 1 : 2]!.kill();
    await old.wait(5000);
    await old.produce('orders', ['third']);
    await old.lose();
  });
  saveBucket(old, original);
  writeFileSync(join(root, 'key'), `${key}\n`);
});

afterAll(() => rmSync(root, { recursive: true }));

function saveBucket({ store }: TestCluster, directory: string): void {
  for (const [name, bytes] of store.objects) {
    mkdirSync(join(directory, name, '..'), { recursive: true });
    writeFileSync(join(directory, name), bytes);
  }
}

/** A copy of the backup, and an empty data directory. */
function prepare() {
  const directory = mkdtempSync(join(root, 'test-'));
  const [bucket, data] = [join(directory, 'bucket'), join(directory, 'data')];
  cpSync(original, bucket, { recursive: true });
  const flags = [`--bucket=${pathToFileURL(bucket).href}`, `--bucket-key-file=${join(root, 'key')}`, `--data=${data}`];
  return { bucket, data, flags, restore: (...more: string[]) => runInProcess(['restore', '--count=1', ...flags, ...more]) };
}

async function readOrders(options: Parameters<typeof startCluster>[0]): Promise<unknown[]> {
  await using cluster = await startCluster(options);
  return (await cluster.records('orders')).map(({ value }) => String(value));
}

test('`restore` picks the latest complete restore point, and mentions a newer incomplete point and a lower replication factor', async () => {
  const { data, restore } = prepare();

  const { code, output, errors } = await restore();

  expect(code).toBe(0);
  expect(errors).toMatch(/The newer point \d+ of \S+ is incomplete: unreplicated-\d has no leader. .* --incomplete/);
  expect(errors).toContain('The replication factor of 1 topic is lowered to 1');
  expect(output).toContain(`up --count=1 --data=${data}`);
  expect(output).toContain('once the original has been silent for 2.5 s');
  expect(await readOrders({ directory: data })).toEqual(['first', 'second']);
  expect(await restore()).toMatchObject({ code: 2, errors: expect.stringContaining('is not empty') });
});

test('restore --incomplete restores the newest records, and warns that the restore point is incomplete', async () => {
  const { data, restore } = prepare();

  expect((await restore('--incomplete')).errors).toContain('warning: This point is incomplete');

  expect(await readOrders({ directory: data })).toEqual(['first', 'second', 'third']);
});

test('if an object is damaged, `restore` names it and suggests another restore point, which works in the same directory', async () => {
  const { bucket, data, restore } = prepare();
  writeFileSync(join(bucket, lastPack), readFileSync(join(bucket, lastPack)).reverse());

  const { code, errors } = await restore();

  expect([code, errors]).toEqual([1, expect.stringContaining(`${lastPack} is damaged`)]);
  expect(await restore(/--point=\d+/.exec(errors)![0])).toMatchObject({ code: 0, errors: expect.stringContaining('Starting again') });
  expect(await readOrders({ directory: data })).toEqual(['first']);
});

test('restore reports a damaged entry that it skips', async () => {
  const { bucket, restore } = prepare();
  const newest = `entries/${readdirSync(join(bucket, 'entries'))[0]}`;
  writeFileSync(join(bucket, newest), readFileSync(join(bucket, newest)).subarray(0, -1));

  const { code, errors } = await restore(`--at=${betweenRecords.toISOString()}`);

  expect([code, errors]).toEqual([0, expect.stringMatching(`Skipped a damaged part of the backup: .*${newest}`)]);
});

test('after Ctrl-C during a restore, `up` rejects the directories, and repeating the command continues the restore', async () => {
  const { bucket, data, restore } = prepare();
  const { read } = RestorePoint.prototype;
  const spy = vi.spyOn(RestorePoint.prototype, 'read').mockImplementationOnce(function (this: RestorePoint, partition) {
    process.emit('SIGINT', 'SIGINT');
    return read.call(this, partition);
  });
  onTestFinished(() => spy.mockRestore());

  expect(await restore()).toMatchObject({ code: 130, errors: expect.stringContaining('Run the same command again') });

  expect(readdirSync(join(bucket, 'leases'))).toEqual([]);
  expect(await runInProcess(['up', '--port=0', `--data=${data}`])).toMatchObject({
    code: 2,
    errors: expect.stringContaining('has not finished'),
  });
  expect(await restore()).toMatchObject({ code: 0, errors: expect.stringContaining('Continuing the interrupted restore') });
});

test.each(['restore', 'backup verify'])('Ctrl-C ends %s while the bucket hangs', async (command) => {
  const { bucket, flags } = prepare();
  const fileStores: ObjectStore = Object.getPrototypeOf(await openObjectStore(pathToFileURL(bucket).href, {}));
  const { get } = fileStores;
  const spy = vi.spyOn(fileStores, 'get');
  onTestFinished(() => spy.mockRestore());
  const interrupt = vi.fn().mockImplementationOnce(() => process.emit('SIGINT', 'SIGINT'));
  spy.mockImplementation(function (this: ObjectStore, name, range) {
    if (!name.startsWith('packs/')) return get.call(this, name, range);
    interrupt();
    return new Promise(() => {});
  });

  const result = await runInProcess([...command.split(' '), ...(command === 'restore' ? flags : flags.slice(0, 2))]);

  expect(result).toMatchObject({ code: 130, errors: expect.stringContaining('was interrupted') });
});

test.each([
  { args: ['broker', '--id=1', '--port=1', '--peers=localhost:2'], message: 'is only for a broker without --peers' },
  { args: ['broker', '--id=1', '--port=1'], message: 'bucket' },
  { args: ['up', '--port=0'], message: 'bucket' },
])('if the bucket is gone, $args with --restore-if-empty fails instead of starting an empty cluster', async ({ args, message }) => {
  const { bucket, data, flags } = prepare();
  rmSync(bucket, { recursive: true });

  const { code, errors } = await runInProcess([...args, ...flags, '--restore-if-empty']);

  expect([code > 0, errors]).toEqual([true, expect.stringContaining(message)]);
  expect([existsSync(data), existsSync(bucket)]).toEqual([false, false]);
});

test('startCluster restores a backup as of a given time, and writes nothing to the bucket', async () => {
  const bucket = pathToFileURL(original).href;
  const before = readdirSync(original, { recursive: true });

  expect(await readOrders({ restore: { bucket, key, at: betweenRecords }, brokers: 3 })).toEqual(['first']);

  expect(readdirSync(original, { recursive: true })).toEqual(before);
  await expect(startCluster({ restore: bucket })).rejects.toMatchObject({ name: 'OptionError', message: expect.stringContaining('key') });
});

test.runIf(hasOwnNetwork)(
  'startCluster does not expose the backup of a secure cluster to other machines, and to this one only on request',
  async () => {
    const old = new TestCluster(1, new SimulatedWorld({ seed: 1, wallStartMs: Date.now() - 60_000 }));
    await old.run(async () => {
      const authorizer = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
      await old.start({ configs: { 'authorizer.class.name': authorizer, 'allow.everyone.if.no.acl.found': 'true' } });
      await createTopic(old.client, { name: 'orders' });
      await old.produce('orders', ['secret']);
      await old.lose();
    });
    saveBucket(old, join(root, 'secure'));
    const restore = pathToFileURL(join(root, 'secure')).href;
    const [host, users, config] = ['0.0.0.0', { alice: 'secret' }, { 'security.allow.plaintext': true }];

    await expect(readOrders({ restore, host })).rejects.toThrow('is from a secure cluster');
    await expect(readOrders({ restore, host, security: { users } })).rejects.toThrow('is from a secure cluster');
    expect(await readOrders({ restore, host, security: { users, login: 'certificate' } })).toEqual(['secret']);
    await expect(readOrders({ restore, host, config })).rejects.toThrow('is from a secure cluster');
    await expect(readOrders({ restore })).rejects.toThrow('is from a secure cluster');
    expect(await readOrders({ restore, config })).toEqual(['secret']);
    expect(await readOrders({ restore, config, security: { users } })).toEqual(['secret']);

    const directory = join(root, 'restored-secure');
    await readOrders({ restore, directory, config });
    await expect(readOrders({ directory, host })).rejects.toThrow('is from a secure cluster');
  },
);

test('restore --at names the access that was revoked later, and the commands that revoke it again', async () => {
  const old = new TestCluster(1, new SimulatedWorld({ seed: 1, wallStartMs: Date.now() - 60_000 }));
  const { random } = old.hosts[0]!.platform;
  const set = (user: string, password: string) =>
    setPassword(old.client, { user, password, mechanisms: ['SCRAM-SHA-256'], iterations: 4096, random });
  const resource = { resourceType: 'topic', resourceName: 'orders-', patternType: 'prefixed' } as const;
  const acl: Acl = { ...resource, principal: 'User:bob', host: '*', operation: 'read', permission: 'allow' };
  const at = await old.run(async () => {
    await old.start({ configs: { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' } });
    for (const user of ['alice', 'bob', 'carol']) await set(user, 'first');
    await addAcls(old.client, [acl]);
    await old.wait(2000);
    const time = new Date(old.client.clock.now());
    await removeCredentials(old.client, [{ name: 'alice', mechanism: 'SCRAM-SHA-256' }]);
    await set('bob', 'second');
    await removeAcls(old.client, toAclFilters({}, { withPatterns: false }));
    await addAcls(old.client, [{ ...acl, permission: 'deny' }]);
    await old.wait(2000);
    await old.lose();
    return time.toISOString();
  });
  const directory = mkdtempSync(join(root, 'test-'));
  saveBucket(old, join(directory, 'bucket'));
  const flags = [`--bucket=${pathToFileURL(join(directory, 'bucket')).href}`, `--data=${join(directory, 'data')}`];

  const { errors } = await runInProcess(['restore', '--count=1', `--at=${at}`, ...flags]);

  expect(errors.split('\n').filter((line) => line.startsWith('warning:'))).toEqual([
    expect.stringMatching(/removed later.* acl remove --user=bob --host='\*' --allow=read --topic='orders-\*' /),
    expect.stringMatching(/added later.* acl add --user=bob --host='\*' --deny=read --topic='orders-\*' /),
    expect.stringMatching(/the user alice, who was removed later.* user remove alice /),
    expect.stringMatching(/an old password of the user bob.* user add bob /),
    expect.stringContaining('Change the password of the admin last'),
    expect.stringContaining('The backup cannot tell which access was revoked after'),
  ]);
});
