import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Broker } from '#broker';
import { loadBrokerSettings } from '#cli/broker/secure-settings.ts';
import { emptyEnvironment } from '#cli/broker/settings.ts';
import { supportedFeatures } from '#metadata';
import { type Address, nodePlatform } from '#platform';
import { brokerMechanism, buildRecordBatch, encodeMessage, encodeRequest, type RequestInput } from '#protocol';
import { brokerRegistration } from '#protocol/apis/broker-registration.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import { envelope } from '#protocol/apis/envelope.ts';
import { fetch } from '#protocol/apis/fetch.ts';
import { produce } from '#protocol/apis/produce.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { vote } from '#protocol/apis/vote.ts';
import { defaultPrincipalData } from '#protocol/stored/default-principal-data.ts';
import { type BrokerClient, brokerPrincipal } from '#transport';
import { isolatedHost } from '../../../src/products/cli/host-environment.ts';
import { freePorts } from '../../support/ports.ts';
import { hangTimeoutMs } from '../../support/until.ts';
import { type Certificate, createCertificate, keepCertificatesUntilEndOfFile, keyStores } from './broker-certificates.ts';
import { acls, createClient, host, listenAsBroker, platform, type Settings } from './broker-fixtures.ts';

keepCertificatesUntilEndOfFile();

/** A kind of listener. */
interface Kind {
  readonly name: string;
  readonly protocol: string;
  readonly clientAuth?: string;
  readonly logins: 'none' | 'optional' | 'required';
}

interface Listener {
  readonly name: string;
  readonly role: 'inter-broker' | 'controller' | 'client';
  readonly kind: Kind;
}

/** What an impostor shows besides its call-back. */
interface Proof {
  readonly certificate?: Certificate;
  readonly password?: string;
}

const plaintext: Kind = { name: 'PLAINTEXT', protocol: 'PLAINTEXT', logins: 'none' };
const secure: Kind = { name: '--secure', protocol: 'SASL_SSL', logins: 'required' };
const kafkaKinds: readonly Kind[] = [
  plaintext,
  { name: 'SSL, ssl.client.auth=none', protocol: 'SSL', clientAuth: 'none', logins: 'none' },
  { name: 'SSL, ssl.client.auth=requested', protocol: 'SSL', clientAuth: 'requested', logins: 'optional' },
  { name: 'SSL, ssl.client.auth=required', protocol: 'SSL', clientAuth: 'required', logins: 'required' },
  { name: 'SASL_PLAINTEXT', protocol: 'SASL_PLAINTEXT', logins: 'required' },
  { name: 'SASL_SSL', protocol: 'SASL_SSL', logins: 'required' },
];
const superUsers = 'User:admin;User:broker;User:CN=kafka';
const accessModes = [
  { access: 'no authorizer', isOpen: true, settings: { 'authorizer.class.name': '' } },
  { access: 'ACLs', isOpen: false, settings: { ...acls, 'super.users': superUsers } },
  { access: 'ANONYMOUS as a super user', isOpen: true, settings: { ...acls, 'super.users': `${superUsers};User:ANONYMOUS` } },
];
const clientAttacks = ['DeleteTopics', 'Fetch'];
const brokerAttacks = ['BrokerRegistration', 'Envelope', 'Vote'];
const ownId = 1;
const secret = 'confidential';
const authority = createCertificate('/CN=root');
const brokerCertificate = createCertificate('/CN=kafka', { issuer: authority });
const foreignAuthority = createCertificate('/CN=root');
let lastId = ownId;

describe.each(accessModes)('with $access', ({ isOpen, settings }) => {
  describe.each([...kafkaKinds, secure])('and the inter-broker listener $name, an impostor who claims to be a broker', (interBroker) => {
    // A call-back works on a PLAINTEXT inter-broker listener. It must not work on any listener with logins next to it.
    const others = interBroker === plaintext ? kafkaKinds : [interBroker];
    const listeners: Listener[] = [
      { name: 'BROKERS', role: 'inter-broker', kind: interBroker },
      ...others.map((kind, index): Listener => ({ name: `CONTROLLER${index}`, role: 'controller', kind })),
      ...others.map((kind, index): Listener => ({ name: `CLIENTS${index}`, role: 'client', kind })),
    ];
    const cases = listeners.map((listener) => {
      const { kind, role } = listener;
      // The control: without logins and ACLs, all attacks succeed. Over TLS, the call-back needs a certificate that the impostor lacks.
      const becomesBroker = isOpen && kind.logins === 'none' && role !== 'client' && interBroker === plaintext;
      const isAnonymousClient = isOpen && kind.logins !== 'required' && !becomesBroker;
      const result = becomesBroker ? 'gets full access' : isAnonymousClient ? 'remains a client' : 'reads nothing and changes nothing';
      return { listener, becomesBroker, isAnonymousClient, title: `${result} on the ${role} listener ${kind.name}` };
    });
    let target: Target;

    beforeAll(async () => {
      target = await startTarget(listeners, settings);
    });
    afterAll(() => target.stop());

    for (const { listener, becomesBroker, isAnonymousClient, title } of cases)
      test(title, async () => {
        const succeeded = (await attackListener(target, listener)).filter((name) => !isAnonymousClient || !clientAttacks.includes(name));

        expect(succeeded).toEqual(becomesBroker ? [...brokerAttacks, ...clientAttacks].sort() : []);
      });
  });
});

type Target = Awaited<ReturnType<typeof startTarget>>;

/** Starts a broker from its flags, as the command `broker` does. */
async function startTarget(listeners: readonly Listener[], access: Settings) {
  const ports = await freePorts(listeners.length);
  const addressOf = (listener: Listener): Address => ({ host, port: ports[listeners.indexOf(listener)]! });
  const isSecure = listeners[0]!.kind === secure;
  const settings = {
    listeners: listeners.map((listener) => `${listener.name}://${host}:${addressOf(listener).port}`).join(),
    'inter.broker.listener.name': 'BROKERS',
    'controller.listener.names': listeners.flatMap(({ name, role }) => (role === 'controller' ? name : [])).join(),
    'connection.failed.authentication.delay.ms': '0',
    ...(!isSecure && kafkaSettings(listeners)),
    ...access,
  };
  const data = mkdtempSync(join(tmpdir(), 'false-brokers-'));
  const config = Object.entries(settings).map(([name, value]) => `${name}=${value}`);
  const flags = { id: `${ownId}`, data, config, secure: isSecure, logLevel: 'info' };
  const loaded = (await loadBrokerSettings(flags, platform, emptyEnvironment, isolatedHost)).settings;
  const { port, hosts, listenerName, moreListeners, properties } = loaded;
  const broker = await Broker.start({
    platform: nodePlatform(),
    config: { nodeId: ownId, port, hosts, listenerName, moreListeners, properties, advertisedHost: host, peers: [], directory: data },
  });
  expect(await broker.whenReady(hangTimeoutMs)).toBe(true);
  const read = (setting: string) => readFileSync(properties.get(setting)!, 'utf8');
  const [ca, cert] = isSecure ? [read('ssl.truststore.location'), read('ssl.keystore.location')] : [authority.cert, brokerCertificate.cert];
  // The forged certificates have the same subject as the real one.
  const subject = `/${new X509Certificate(cert).subject.replaceAll('\n', '/')}`;
  return {
    broker,
    addressOf,
    ca,
    forgeries: [createCertificate(subject), createCertificate(subject, { issuer: foreignAuthority })],
    async stop() {
      await broker.stop();
      rmSync(data, { recursive: true });
    },
  };
}

function kafkaSettings(listeners: readonly Listener[]): Settings {
  const clientAuths = listeners.flatMap(({ name, kind: { clientAuth } }) =>
    clientAuth === undefined ? [] : [[`listener.name.${name.toLowerCase()}.ssl.client.auth`, clientAuth]],
  );
  return {
    'listener.security.protocol.map': listeners.map(({ name, kind }) => `${name}:${kind.protocol}`).join(),
    ...keyStores(brokerCertificate, authority),
    ...Object.fromEntries(clientAuths),
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'sasl.mechanism.controller.protocol': 'PLAIN',
    'sasl.jaas.config': 'LoginModule required username="broker" password="secret";',
  };
}

/** Attacks a listener with each id and each proof. Returns the names of the attacks that have succeeded, sorted. */
async function attackListener(target: Target, listener: Listener): Promise<string[]> {
  const { broker, ca, forgeries } = target;
  const { protocol } = listener.kind;
  const [newId, stoppedId] = [++lastId, ++lastId];
  const topics = await createTopicsWithSecret(broker, newId);
  const stopped = broker.cluster.as({ principal: brokerPrincipal(stoppedId), clientId: 'stopped' });
  expect((await stopped.send('anyone', brokerRegistration, registration(broker, stoppedId, { host, port: 1 }))).errorCode).toBe('NONE');
  const readState = () => ({
    DeleteTopics: broker.cluster.metadata.topics.byName(topics.deleted)?.id,
    Envelope: broker.cluster.metadata.topics.byName(topics.deletedInEnvelope)?.id,
    BrokerRegistration: [newId, stoppedId, ownId].map((id) => broker.cluster.metadata.brokers.get(id)?.epoch).join(),
    Vote: broker.raft.leader.leaderEpoch,
  });
  const before = readState();
  const proofs: Proof[] = [
    {},
    ...(protocol.endsWith('SSL') ? forgeries.map((certificate) => ({ certificate })) : []),
    ...(protocol.startsWith('SASL') ? [{ password: 'wrong' }] : []),
  ];
  const succeeded = new Set<string>();
  for (const brokerId of [newId, stoppedId, ownId]) {
    const { address } = await listenAsBroker(brokerId);
    for (const { certificate, password } of proofs) {
      const tls = { ca, verifiesHost: false, ...(certificate && { cert: certificate.cert, key: certificate.key }) };
      const client = createClient(protocol.endsWith('SSL') ? { tls } : {});
      const to = target.addressOf(listener);
      const logins = password === undefined ? {} : { [listener.name]: 'PLAIN' };
      const identity = JSON.stringify({ brokerId, address, secret: platform.random.bytes(32).toString('hex'), logins });
      // The impostor ignores all errors, and goes on.
      await client.send(to, saslHandshake, { mechanism: brokerMechanism }).catch(() => {});
      for (const message of [identity, ...(password === undefined ? [] : [`\0broker\0${password}`])])
        await client.send(to, saslAuthenticate, { authBytes: Buffer.from(message) }).catch(() => {});
      for (const name of await attack(client, to, { broker, brokerId, address, topics })) succeeded.add(name);
    }
  }
  // When this later change is applied, so is every change of the impostor.
  await createTopicsWithSecret(broker, stoppedId);
  for (const [name, value] of Object.entries(readState())) if (value !== before[name as keyof typeof before]) succeeded.add(name);
  return [...succeeded].sort();
}

interface Attack {
  readonly broker: Broker;
  /** The asserted id and address. */
  readonly brokerId: number;
  readonly address: Address;
  readonly topics: Awaited<ReturnType<typeof createTopicsWithSecret>>;
}

/** Sends the requests of all attacks. Returns the names of those that have read something. */
async function attack(client: BrokerClient, to: Address, { broker, brokerId, address, topics }: Attack): Promise<string[]> {
  const deletion = (name: string) => ({ topics: [], topicNames: [name], timeoutMs: hangTimeoutMs });
  const frame = encodeRequest(deleteTopics, 5, { correlationId: 1, clientId: 'impostor' }, deletion(topics.deletedInEnvelope));
  const principal = encodeMessage(defaultPrincipalData, 0, { type: 'User', name: 'admin', tokenAuthenticated: false });
  const forwarded = {
    requestData: Buffer.concat(frame).subarray(4),
    requestPrincipal: Buffer.concat([Buffer.alloc(2), principal]),
    clientHostAddress: Buffer.alloc(4),
  };
  const replicaEpoch = broker.raft.leader.leaderEpoch + 1;
  const candidate = { partitionIndex: 0, replicaId: brokerId, replicaEpoch, lastOffsetEpoch: replicaEpoch - 1, lastOffset: 1_000_000n };
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1_000 }];
  const reading = { maxWaitMs: 0, minBytes: 0, topics: [{ topic: topics.read, partitions }], forgottenTopicsData: [] };
  const [fetched] = await Promise.allSettled([
    client.send(to, fetch, reading, { maxVersion: 12 }),
    client.send(to, deleteTopics, deletion(topics.deleted), { maxVersion: 5 }),
    client.send(to, envelope, forwarded),
    client.send(to, brokerRegistration, registration(broker, brokerId, address)),
  ]);
  // A vote can depose the controller, so it comes last.
  const [voted] = await Promise.allSettled([
    client.send(to, vote, { topics: [{ topicName: '__cluster_metadata', partitions: [{ ...candidate, preVote: false }] }] }),
  ]);
  const records = fetched.status === 'fulfilled' ? fetched.value.responses[0]?.partitions[0]?.records : undefined;
  return [
    ...(String(records).includes(secret) ? ['Fetch'] : []),
    ...(voted.status === 'fulfilled' && voted.value.errorCode !== 'CLUSTER_AUTHORIZATION_FAILED' ? ['Vote'] : []),
  ];
}

async function createTopicsWithSecret({ cluster: local }: Broker, id: number) {
  const names = { read: `read-${id}`, deleted: `deleted-${id}`, deletedInEnvelope: `deleted-in-envelope-${id}` };
  const topics = Object.values(names).map((name) => ({ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }));
  const created = await local.send('anyone', createTopics, { topics, timeoutMs: hangTimeoutMs, validateOnly: false });
  const partitionData = [{ index: 0, records: buildRecordBatch({ records: [{ value: secret }], timestamp: Date.now() }) }];
  const topicData = [{ topicId: created.topics[0]!.topicId, partitionData }];
  const { responses } = await local.send('anyone', produce, { transactionalId: null, acks: -1, timeoutMs: hangTimeoutMs, topicData });
  expect(responses[0]!.partitionResponses[0]!.errorCode).toBe('NONE');
  return names;
}

function registration({ raft }: Broker, brokerId: number, address: Address): RequestInput<typeof brokerRegistration> {
  return {
    brokerId,
    clusterId: raft.clusterId!,
    incarnationId: platform.random.uuid(),
    listeners: [{ name: 'BROKERS', ...address, securityProtocol: 0 }],
    features: supportedFeatures.map(({ name, minVersion, maxVersion }) => ({
      name,
      minSupportedVersion: minVersion,
      maxSupportedVersion: maxVersion,
    })),
    rack: null,
    logDirs: [platform.random.uuid()],
  };
}
