import { beforeEach, expect, test } from 'vitest';
import { localNames, secureCluster } from '#certificates';
import { memoryDisk, nodePlatform, type Platform, silentLogger } from '#platform';
import { createJoinToken, createKey, formatJaasConfig, formatProperties, SecurityFiles } from '#security';
import { isolatedHost } from '../host-environment.ts';
import type { BrokerFlags } from './options.ts';
import { loadBrokerSettings } from './secure-settings.ts';
import { emptyEnvironment } from './settings.ts';

let platform: Platform;

beforeEach(() => {
  platform = { ...nodePlatform({ log: silentLogger }), disk: memoryDisk() };
});

/** Prepares the start of broker 1, and returns its files. */
async function start(flags: Partial<BrokerFlags>, environment = {}): Promise<SecurityFiles> {
  const all = { id: '1', port: '9092', data: '/data', logLevel: 'info', ...flags };
  await loadBrokerSettings(all, platform, emptyEnvironment, { ...isolatedHost, environment });
  const files = new SecurityFiles({ ...platform, dataDirectory: all.data });
  await files.write('address', 'localhost:9092');
  return files;
}

async function replaceAuthority(files: SecurityFiles): Promise<string> {
  await files.createAuthority();
  await files.trust(files.authorities().slice(1));
  return files.authorities()[0]!.id;
}

test.each([{}, { secure: true }])(
  'with the flags %o, a secure broker does not start if ca.pem is missing, and does not replace the key of its CA',
  async (flags) => {
    const files = await start({ secure: true });
    const key = files.find('authorityKey');
    files.remove('authority');

    await expect(start(flags)).rejects.toThrow('/data/security/ca.pem is missing');

    expect(files.find('authorityKey')).toBe(key);
  },
);

test.each(['authority', 'authorityKey', 'keyStore'] as const)('the error for a corrupt %s names the file', async (file) => {
  const files = await start({ secure: true });
  await files.write(file, files.find(file)!.replace(/\n.*\n/, '\n'));

  await expect(start({})).rejects.toThrow(`${files.path(file)} is not valid PEM`);
});

test('a broker that still needs a certificate from a newly trusted CA uses a join token only if that CA issued the token', async () => {
  const files = await start({ secure: true });
  await files.createAuthority();
  const [older, newer] = files.authorities().map(({ id, key }) => {
    const token = createJoinToken({ brokerId: 2, authority: { id, key: key! } }, { maxJoins: 1, now: 0, random: platform.random });
    return { KAFKA_LITE_JOIN: `127.0.0.1:1#${token}` };
  });

  await start({}, older);

  await expect(start({}, newer)).rejects.toThrow('Cannot join the cluster at 127.0.0.1:1');
});

test('a broker replaces a certificate that it issued while its clock was ahead', async () => {
  const files = await start({ secure: true });
  const clock = { now: () => Date.now() + 400 * 86_400_000 };
  await new SecurityFiles({ ...platform, clock, dataDirectory: '/data' }).renewCertificate(1, localNames);

  await start({});

  expect(files.chain()[0]!.validFromDate.getTime()).toBeLessThan(Date.now());
});

test('a broker that cannot use its data directory fails before it sends its token', async () => {
  platform.disk.makeDirectory('/data');
  platform.disk.lock('/data');
  const KAFKA_LITE_JOIN = `127.0.0.1:1#${Buffer.alloc(45).toString('base64url')}`;

  await expect(start({}, { KAFKA_LITE_JOIN })).rejects.toMatchObject({ cause: { code: 'ELOCKED' } });
});

test('a broker that missed a CA rotation takes new files from KAFKA_LITE_CA, unless they belong to another cluster', async () => {
  const [ours, theirs] = ['/ours', '/theirs'].map((path) => SecurityFiles.inDirectory(path, platform)) as [SecurityFiles, SecurityFiles];
  for (const shared of [ours, theirs]) await shared.createAuthority();
  const files = await start({ secure: true }, { KAFKA_LITE_CA: '/ours' });
  const oldId = files.issuerOf()!.id;
  const newId = await replaceAuthority(ours);
  const { privateKey, publicKey } = createKey();
  await ours.install(privateKey, await ours.issue(newId, { brokerId: 1, hosts: localNames, publicKey }));
  ours.remove('authorityKey');

  for (const KAFKA_LITE_CA of ['/theirs', '/unmounted']) await start({}, { KAFKA_LITE_CA });
  expect(files.issuerOf()!.id).toBe(oldId);
  await start({}, { KAFKA_LITE_CA: '/ours' });

  expect([files.issuerOf()!.id, files.authorities().length]).toEqual([newId, 1]);
});

test('`up` gives the new CA to a broker that was not running during a rotation', async () => {
  const brokers = ['/first', '/data'];
  const first = await secureCluster(brokers, true, platform, {});
  await start({});
  const newId = await replaceAuthority(first!);

  await secureCluster(brokers, false, platform, {});

  expect((await start({})).issuerOf()!.id).toBe(newId);
});

test('a secure broker warns at each start if its own settings turn off the authorizer', async () => {
  const notesOf = async (flags: Partial<BrokerFlags>) => {
    const all = { id: '1', port: '9092', data: '/data', logLevel: 'info', ...flags };
    return (await loadBrokerSettings(all, platform, emptyEnvironment, isolatedHost)).settings.notes;
  };
  const config = ['authorizer.class.name='];

  expect(await notesOf({ secure: true, config })).toEqual([expect.stringContaining('ignores ACLs')]);
  expect(await notesOf({ config })).toEqual([expect.stringContaining('ignores ACLs')]);
  expect(await notesOf({ secure: true })).toEqual([]);
});

test.each(['KAFKA_LITE_ADMIN', 'KAFKA_LITE_ADMIN_FILE'])('without --secure, %s is refused or causes a warning', async (variable) => {
  const notesOf = async (config: string[]) => {
    const flags = { id: '1', data: '/data', logLevel: 'info', config };
    const host = { ...isolatedHost, environment: { [variable]: 'ops:secret' } };
    return (await loadBrokerSettings(flags, platform, emptyEnvironment, host)).settings.notes;
  };
  const [sasl, open] = [['listeners=SASL_SSL://localhost:9092'], ['listeners=PLAINTEXT://localhost:9092']];
  const problem = `${variable} has no effect without --secure`;

  await expect(notesOf(sasl)).rejects.toMatchObject({
    message: expect.stringContaining(problem),
    help: expect.stringContaining('KAFKA_CLIENT_USERS=NAME and KAFKA_CLIENT_PASSWORDS=PASSWORD'),
  });
  expect(await notesOf(open)).toEqual([expect.stringContaining(problem)]);

  platform.disk.makeDirectory('/data');
  await platform.disk.replace('/data/meta.properties', Buffer.from('version=1\nnode.id=1\ncluster.id=dGhlLW9yZGVycy10b3BpYw\n'));
  expect(await notesOf(sasl)).toEqual([expect.stringContaining(problem)]);
});

test('the user in an old client.properties becomes the unconfirmed admin', async () => {
  const files = new SecurityFiles({ ...platform, dataDirectory: '/data' });
  const login = formatJaasConfig('SCRAM-SHA-512', { username: 'root', password: 'secret' });
  await files.write('clientSettings', formatProperties({ 'sasl.jaas.config': login }));

  await start({ secure: true });

  expect(files.find('settings')).toBe('super.users=User:root\nunconfirmed.admin=root\n');
});

test('KAFKA_LITE_ADMIN replaces an unconfirmed admin, but not a confirmed one', async () => {
  const files = await start({ secure: true });

  await start({}, { KAFKA_LITE_ADMIN: 'root:secret' });
  await files.confirmAdmin();
  await start({}, { KAFKA_LITE_ADMIN: 'other:secret' });

  expect(files.find('settings')).toBe('super.users=User:root\n');
});

test('a leftover KAFKA_LITE_INSECURE does not open a new, a joining or an existing secure broker', async () => {
  const leftover = { KAFKA_LITE_INSECURE: 'true' };
  const refusal = 'KAFKA_LITE_INSECURE is set';
  const KAFKA_LITE_JOIN = `127.0.0.1:1#${Buffer.alloc(45).toString('base64url')}`;

  await expect(start({}, { ...leftover, KAFKA_LITE_SECURE: 'true' })).rejects.toThrow(refusal);
  await expect(start({}, { ...leftover, KAFKA_LITE_JOIN })).rejects.toThrow(refusal);
  expect(platform.disk.stat('/data/security')).toBeUndefined();
  await start({ secure: true }, leftover);
  await expect(start({}, leftover)).rejects.toThrow(refusal);
});
