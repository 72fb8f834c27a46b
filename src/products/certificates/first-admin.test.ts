import { expect, test } from 'vitest';
import { addAcls, alterQuotas, removeCredentials, scramMechanisms, setPassword } from '#admin';
import { TestCluster } from '#broker/restore/testing.ts';
import { formatJaasConfig, SecurityFiles } from '#security';
import type { NewAdmin } from './create-security-files.ts';
import { type AdminSettings, AdminSetup, explainUnusedAdmin } from './first-admin.ts';
import { updateRecordedSuperUsers } from './super-users-record.ts';

const admin = { user: 'admin', password: 'first' };

const properties = new Map([['super.users', 'User:admin']]);

/** Creates the files of a broker with a new disk. @param rules undefined if the broker does not have the password */
async function newDisk({ world }: TestCluster, rules: Partial<NewAdmin> | undefined): Promise<SecurityFiles> {
  const files = new SecurityFiles({ ...world.node(`new-${world.nodes.length}`).platform, dataDirectory: '/data' });
  if (rules !== undefined) await files.write('newAdmin', JSON.stringify({ ...admin, ...rules }));
  await files.proposeAdmin('admin');
  return files;
}

function setUpAdmin({ brokers, hosts }: TestCluster, files: SecurityFiles, settings: Partial<AdminSettings> = {}) {
  const setup = new AdminSetup(files, { properties, hasOwnSuperUsers: false, ...settings });
  return setup.run(brokers[0]!, { ...hosts[0]!.platform, isFirstVoter: () => false });
}

/** Acts as a broker whose disk has only the first password. @returns whether the broker takes that password for valid */
async function startWithNewDisk(cluster: TestCluster, rules: Partial<NewAdmin> = {}): Promise<boolean> {
  const files = await newDisk(cluster, rules);
  const created = await setUpAdmin(cluster, files);
  expect(files.find('newAdmin') === undefined).toBe(created === undefined);
  return created !== undefined;
}

async function withCluster(test: (cluster: TestCluster) => Promise<void>): Promise<void> {
  const cluster = new TestCluster(1);
  await cluster.run(async () => {
    await cluster.start({
      hasBucket: false,
      configs: { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' },
    });
    await test(cluster);
  });
}

function addUser({ client, hosts }: TestCluster, user: string, password: string, mechanisms = scramMechanisms) {
  return setPassword(client, { user, password, mechanisms, iterations: 4096, random: hosts[0]!.platform.random });
}

async function createAndRemove(cluster: TestCluster, codes: readonly number[]): Promise<void> {
  await startWithNewDisk(cluster);
  const credentials = codes.map((code) => ({ name: 'admin', mechanism: scramMechanisms[code - 1]! }));
  await removeCredentials(cluster.client, credentials);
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
    before: (it) => startWithNewDisk(it).then(() => addUser(it, 'admin', 'changed', ['SCRAM-SHA-256'])),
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
])(
  'after a new broker has started, the admin has $mechanisms SCRAM mechanisms, because $because',
  async ({ before, rules, mechanisms, isValid }) => {
    const cluster = new TestCluster(1);
    await cluster.run(async () => {
      await cluster.start({ hasBucket: false });
      await before?.(cluster);

      expect(await startWithNewDisk(cluster, rules)).toBe(isValid);
      expect(mechanismsOf(cluster)).toBe(mechanisms);
    });
  },
);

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

const allowAdmin = ({ client }: TestCluster) =>
  addAcls(client, [
    {
      principal: 'User:admin',
      host: '*',
      operation: 'read',
      permission: 'allow',
      resourceType: 'topic',
      resourceName: 'orders',
      patternType: 'literal',
    },
  ]);

test.each<{ evidence: string; before?(cluster: TestCluster): Promise<unknown>; settings?: Partial<AdminSettings> }>([
  { evidence: 'another password', before: (it) => addUser(it, 'admin', 'ordinary') },
  { evidence: 'ACLs', before: allowAdmin },
  {
    evidence: 'quotas',
    before: (it) => alterQuotas(it.client, [{ entityType: 'user', entityName: 'admin' }], { producer_byte_rate: 1000 }),
  },
  {
    evidence: 'sasl.jaas.config',
    settings: { properties: new Map([['listener.name.clients.plain.sasl.jaas.config', formatJaasConfig('PLAIN', { user_admin: 'own' })]]) },
  },
])('a broker refuses the default admin if the name is in use: $evidence', ({ evidence, before, settings }) =>
  withCluster(async (cluster) => {
    await before?.(cluster);
    const files = await newDisk(cluster, {});

    await expect(setUpAdmin(cluster, files, settings)).rejects.toThrow(evidence);

    expect(files.unconfirmedAdmin).toBe('admin');
  }),
);

test('an operator can name an admin who already has ACLs', () =>
  withCluster(async (cluster) => {
    await allowAdmin(cluster);

    expect(await startWithNewDisk(cluster, { isNamed: true })).toBe(true);
  }));

test('a broker with its own super.users starts although the default name is in use', () =>
  withCluster(async (cluster) => {
    await addUser(cluster, 'admin', 'ordinary');
    const files = await newDisk(cluster, {});

    await setUpAdmin(cluster, files, { properties: new Map([['super.users', 'User:boss']]), hasOwnSuperUsers: true });

    expect(files.unconfirmedAdmin).toBe('admin');
  }));

test('a new broker confirms the admin of an older cluster once a broker with data has recorded its super users', () =>
  withCluster(async (cluster) => {
    await addUser(cluster, 'admin', 'changed');
    const [added, upgraded] = [await newDisk(cluster, undefined), await newDisk(cluster, undefined)];
    await upgraded.write('settings', 'super.users=User:admin\n');
    await setUpAdmin(cluster, added);
    await cluster.wait(1000);
    expect(added.unconfirmedAdmin).toBe('admin');

    await setUpAdmin(cluster, upgraded);
    await cluster.wait(1000);

    expect(added.unconfirmedAdmin).toBeUndefined();
  }));

test('a former admin counts as an ordinary user after a start with other super users', () =>
  withCluster(async (cluster) => {
    await startWithNewDisk(cluster);

    await updateRecordedSuperUsers(cluster.brokers[0]!, new Map([['super.users', 'User:boss']]));

    await expect(startWithNewDisk(cluster, { password: 'random' })).rejects.toThrow('another password');
  }));
