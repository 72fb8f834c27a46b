import { expect, test } from 'vitest';
import { removeCredential, scramMechanisms, setPassword } from '#admin';
import { TestCluster } from '#broker/restore/testing.ts';
import { SecurityFiles } from '#security';
import type { NewAdmin } from './create-security-files.ts';
import { createFirstAdmin, explainUnusedAdmin } from './first-admin.ts';

const admin = { user: 'admin', password: 'first' };

/** Acts as a broker whose disk has only the first password. @returns whether the broker takes that password for valid */
async function startWithNewDisk({ world, brokers }: TestCluster, rules: Partial<NewAdmin> = {}): Promise<boolean> {
  const { platform } = world.node(`new-${world.nodes.length}`);
  const files = new SecurityFiles({ ...platform, dataDirectory: '/data' });
  await files.write('newAdmin', JSON.stringify({ ...admin, ...rules }));
  const created = await createFirstAdmin(files, brokers[0]!, { ...platform, isFirstVoter: () => false });
  expect(files.find('newAdmin') === undefined).toBe(created === undefined);
  return created !== undefined;
}

function addUser({ client, hosts }: TestCluster, user: string, password: string, mechanisms = scramMechanisms) {
  return setPassword(client, { user, password, mechanisms, iterations: 4096, random: hosts[0]!.platform.random });
}

async function createAndRemove(cluster: TestCluster, codes: readonly number[]): Promise<void> {
  await startWithNewDisk(cluster);
  for (const code of codes) await removeCredential(cluster.client, 'admin', code);
}

const mechanismsOf = ({ image }: TestCluster) => image.scramCredentials.of('admin')?.size ?? 0;

test.each<{
  because: string;
  before?(cluster: TestCluster): Promise<void>;
  rules?: Partial<NewAdmin>;
  mechanisms: number;
  isValid: boolean;
}>([
  { because: 'the cluster is new', mechanisms: 2, isValid: true },
  {
    because: 'another broker is creating it',
    before: (it) => addUser(it, 'admin', 'first', ['SCRAM-SHA-256']),
    mechanisms: 2,
    isValid: true,
  },
  {
    because: 'its password was changed',
    before: (it) => addUser(it, 'admin', 'changed', ['SCRAM-SHA-256']),
    mechanisms: 1,
    isValid: false,
  },
  { because: 'one was removed', before: (it) => createAndRemove(it, [1]), mechanisms: 1, isValid: true },
  {
    because: 'it was removed as the only user',
    before: (it) => createAndRemove(it, [1, 2]),
    rules: { onlyIfNoUsers: true },
    mechanisms: 0,
    isValid: false,
  },
  {
    because: 'the cluster has another one',
    before: (it) => addUser(it, 'ops', 'o'),
    rules: { onlyIfNoUsers: true },
    mechanisms: 0,
    isValid: false,
  },
  { because: 'another broker has chosen another password', rules: { onlyOnFirstVoter: true }, mechanisms: 0, isValid: false },
])('after a new broker has started, the admin has $mechanisms SCRAM mechanisms, because $because', async ({
  before,
  rules,
  mechanisms,
  isValid,
}) => {
  const cluster = new TestCluster(1);
  await cluster.run(async () => {
    await cluster.start({ hasBucket: false });
    await before?.(cluster);

    expect(await startWithNewDisk(cluster, rules)).toBe(isValid);
    expect(mechanismsOf(cluster)).toBe(mechanisms);
  });
});

test('a removed admin stays removed after a restore', async () => {
  const old = new TestCluster(1);
  const restored = old.successor(1);
  await old.run(async () => {
    await old.start();
    await createAndRemove(old, [1, 2]);
    await old.wait(2000);
    await old.lose();
    await restored.restore();
    await restored.start();

    expect(await startWithNewDisk(restored)).toBe(false);
    expect(mechanismsOf(restored)).toBe(0);
  });
});

test('KAFKA_LITE_ADMIN causes a warning only if its user cannot log in', async () => {
  const cluster = new TestCluster(1);
  await cluster.run(async () => {
    await cluster.start({ hasBucket: false });
    const explain = (changes = {}) => explainUnusedAdmin({ ...admin, ...changes }, cluster.brokers[0]!);
    expect(await explain()).toBeUndefined();
    await startWithNewDisk(cluster);

    expect(await explain()).toBeUndefined();
    expect(await explain({ password: 'second' })).toMatch(/keeps another password.*user add admin/);
    expect(await explain({ user: 'ops' })).toMatch(/user add ops.*User:ops to super.users/);
    await createAndRemove(cluster, [1, 2]);
    expect(await explain()).toMatch(/stays removed.*user add admin/);
  });
});
