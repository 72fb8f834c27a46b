import type { X509Certificate } from 'node:crypto';
import { expect, test, vi } from 'vitest';
import type { Cluster } from '#client';
import { memoryDisk, NetworkError, NodeClock } from '#platform';
import { type Api, withDefaults } from '#protocol';
import { ClusterCertificates, createKey, SecurityFiles } from '#security';
import type { ClientConnection } from '#transport';
import { Rotation } from './rotation.ts';

const clock = new NodeClock();
const hosts = () => ['localhost'];
type KeyPlace = 'broker 2' | 'all brokers' | 'a directory' | 'nowhere';

/** The certificates of three brokers, and a connection to them that fails after a number of requests. */
class TestCluster {
  readonly brokers = new Map<number, ClusterCertificates>();
  readonly source = SecurityFiles.inDirectory('/ca', { disk: memoryDisk(), clock });
  directory: SecurityFiles | undefined;
  requestsUntilFailure = Number.POSITIVE_INFINITY;
  /** Called after each request. */
  check = () => {};

  static async create(key: KeyPlace): Promise<TestCluster> {
    const cluster = new TestCluster();
    await cluster.source.createAuthority();
    const [authority] = cluster.source.authorities();
    for (const brokerId of [1, 2, 3]) {
      const files = new SecurityFiles({ disk: memoryDisk(), clock, dataDirectory: '/data' });
      const { privateKey, publicKey } = createKey();
      await files.install(privateKey, await cluster.source.issue(authority!.id, { brokerId, hosts: hosts(), publicKey }));
      await files.trust([{ ...authority!, key: key === 'all brokers' || key === `broker ${brokerId}` ? authority!.key : undefined }]);
      cluster.brokers.set(brokerId, new ClusterCertificates({ clock, files, brokerId, hosts }));
    }
    if (key === 'a directory') cluster.directory = cluster.source;
    return cluster;
  }

  get files(): SecurityFiles[] {
    return [...this.brokers.values()].map(({ files }) => files);
  }

  restartBrokers(): void {
    for (const [brokerId, { files }] of this.brokers)
      this.brokers.set(brokerId, new ClusterCertificates({ clock, files, brokerId, hosts }));
  }

  read(brokerIds = [...this.brokers.keys()]): Promise<Rotation> {
    const send = async (to: number, api: Api, request: never) => {
      const broker = this.brokers.get(to)!;
      const response = await (api.name === 'DescribeCertificates'
        ? broker.describe()
        : api.name === 'AlterCertificates'
          ? broker.alter(request)
          : broker.files.issue((request as { authorityId: string }).authorityId, request));
      this.check();
      if (this.requestsUntilFailure-- === 0) throw new NetworkError('ECONNRESET', 'the response was lost');
      return withDefaults(api.response, { errorCode: 'NONE', ...response } as never);
    };
    return Rotation.read({ cluster: { clock, send } as unknown as Cluster, brokerIds, directory: this.directory, report() {} });
  }

  async rotate(brokerIds?: number[]): Promise<void> {
    const rotation = await this.read(brokerIds);
    if (!rotation.isInProgress && rotation.isCrossSigned) return;
    await rotation.trustNewAuthority();
    if (!(await rotation.wouldLockOutClients())) await rotation.switchBrokers();
  }
}

/** Whether a client that trusts this CA accepts the chain of a broker. */
function accepts({ publicKey }: X509Certificate, files: SecurityFiles): boolean {
  const [own, above] = files.chain();
  return own!.verify(publicKey) || (own!.verify(above!.publicKey) && above!.verify(publicKey));
}

/** A connection with a request that waits forever, so that it does not end after its responses. */
function connectionOf(files: SecurityFiles) {
  const callbacks: (() => void)[] = [];
  const channelBinding = Buffer.alloc(32);
  return {
    channelBinding,
    proof: new ClusterCertificates({ clock: new NodeClock(), files, brokerId: 0, hosts: () => [] }).prove(channelBinding),
    onClose: (callback: () => void) => callbacks.push(callback),
    closeAfterResponses: vi.fn(),
    destroy: vi.fn(() => {
      for (const callback of callbacks) callback();
    }),
  };
}

test.each<{ key: KeyPlace; holders: number[] }>([
  { key: 'broker 2', holders: [2] },
  { key: 'a directory', holders: [] },
])(
  'if the CA key is in $key, interrupting a CA rotation after any request locks nobody out',
  { timeout: 60_000 },
  async ({ key, holders }) => {
    for (let requests = 2, hasFailed = true; hasFailed; requests += 1) {
      const cluster = await TestCluster.create(key);
      const old = cluster.source.authorities()[0]!;
      cluster.check = () => {
        expect(cluster.files.every((files) => accepts(old.x509, files))).toBe(true);
        const issuers = new Set(cluster.files.map((files) => files.issuerOf()!.id));
        for (const files of cluster.files) expect(files.authorities().map(({ id }) => id)).toEqual(expect.arrayContaining([...issuers]));
      };
      cluster.requestsUntilFailure = requests;

      hasFailed = await cluster.rotate().then(
        () => false,
        (error: unknown) => (error instanceof NetworkError ? true : Promise.reject(error)),
      );
      Object.assign(cluster, { requestsUntilFailure: -1, check() {} });
      cluster.restartBrokers();
      await cluster.rotate();

      const trusted = cluster.files.flatMap((files) => files.authorities().map(({ id }) => id));
      expect([trusted.length, new Set(trusted).size, trusted.includes(old.id)]).toEqual([3, 1, false]);
      expect((await cluster.read()).keyHolders).toEqual(holders);
      expect(cluster.files.every((files) => accepts(old.x509, files))).toBe(true);
      if (cluster.directory !== undefined) expect(cluster.directory.authorities().map(({ id }) => id)).toEqual([trusted[0]]);
    }
  },
);

test('a rotation closes the connections of a removed broker, rejects its certificate, and changes the ticket secret', async () => {
  const cluster = await TestCluster.create('all brokers');
  const [first, , removed] = cluster.files as [SecurityFiles, SecurityFiles, SecurityFiles];
  const accept = (connection: ReturnType<typeof connectionOf>) =>
    cluster.brokers.get(1)!.acceptBroker(3, connection.proof, connection as unknown as ClientConnection);
  const open = connectionOf(removed);
  accept(open);

  await cluster.rotate([1, 2]);

  expect(open.closeAfterResponses).toHaveBeenCalledBefore(open.destroy);
  expect(open.destroy).toHaveBeenCalled();
  expect(() => accept(connectionOf(removed))).toThrow('no broker certificate of the current CA');
  expect(first.find('ticketSecret')).not.toBe(removed.find('ticketSecret'));
  expect(first.find('authorityKey')).not.toContain(removed.find('authorityKey'));
  expect((await cluster.read([1, 2])).keyHolders).toEqual([1, 2]);
});

test('after the rotation is finished, clients need the new CA', async () => {
  const cluster = await TestCluster.create('broker 2');
  const old = cluster.source.authorities()[0]!.x509;
  await cluster.rotate();

  await (await cluster.read()).finish();

  expect(cluster.files.map((files) => accepts(old, files))).toEqual([false, false, false]);
  expect(cluster.files.map((files) => accepts(cluster.files[0]!.authorities()[0]!.x509, files))).toEqual([true, true, true]);
});

test('if the key of the CA is lost, the brokers keep their certificates until the clients have the new CA', async () => {
  const cluster = await TestCluster.create('nowhere');
  const old = cluster.source.authorities()[0]!;

  await cluster.rotate();
  await cluster.rotate();

  expect(cluster.files.map((files) => [files.issuerOf()!.id, files.authorities().length])).toEqual(Array(3).fill([old.id, 2]));
  expect((await cluster.read()).keyHolders).toEqual([1]);
});

test('a rotation starts again if the only broker with the new key is lost', async () => {
  const cluster = await TestCluster.create('nowhere');
  await cluster.rotate();

  const rotation = await cluster.read([2, 3]);
  await rotation.trustNewAuthority();
  await rotation.switchBrokers();

  expect([rotation.keyHolders, rotation.isInProgress]).toEqual([[2], false]);
});

test('if two CA rotations run at the same time, the second rotation fails', async () => {
  const cluster = await TestCluster.create('broker 2');
  const [first, second] = [await cluster.read(), await cluster.read()];

  await first.trustNewAuthority();

  await expect(second.trustNewAuthority()).rejects.toThrow('another command has changed the CAs');
});

test('a broker rejects a rotation step that would cut it off from the cluster, or make it trust a retired CA again', async () => {
  const cluster = await TestCluster.create('broker 2');
  const broker = cluster.brokers.get(1)!;
  const alter = (step: string, certificates = '') =>
    broker.alter({ step, certificates, secret: '', expectedAuthorityIds: broker.files.authorities().map(({ id }) => id) });
  await (await cluster.read()).trustNewAuthority();

  await expect(alter('retire')).rejects.toThrow('no certificate of the new CA yet');
  await expect(alter('install', cluster.files[1]!.chain().join(''))).rejects.toThrow('the certificate is for another broker');
  await expect(alter('trust', cluster.files[1]!.chain().join(''))).rejects.toThrow('not that of a CA');
  await cluster.rotate();
  await expect(alter('trust', cluster.source.find('authority'))).rejects.toThrow('an earlier rotation has retired this CA');
});
