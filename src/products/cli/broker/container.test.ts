import { expect, test } from 'vitest';
import { readContainerSettings } from '#container';
import { memoryDisk } from '#platform';
import { parseJaasConfig } from '#security';
import { isolatedHost } from '../host-environment.ts';
import { brokerStartOf } from './container.ts';
import { readContainer, type TestContainer } from './testing.ts';

const read = (environment: Record<string, string>, container?: TestContainer) =>
  readContainer({ KAFKA_LITE_CONTAINER: 'true', ...environment }, container);
const open = { KAFKA_LISTENERS: 'PLAINTEXT://:9092' };
const sasl = { KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092,OTHER://:9094', KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'OTHER:SASL_PLAINTEXT' };
const jaas = { KAFKA_OPTS: '-Djava.security.auth.login.config=/jaas.conf' };
const plain = 'org.apache.kafka.common.security.plain.PlainLoginModule required';

test("with only the image's default listener, the broker still requires --secure or --insecure", async () => {
  await expect(read({ KAFKA_NUM_PARTITIONS: '3' })).rejects.toThrow('Choose --secure or --insecure');
  expect(await read({ KAFKA_LITE_INSECURE: 'true' })).toMatchObject({ id: 1, port: 9092, directory: '/data', notes: [] });
});

test('a user-defined PLAINTEXT listener without logins causes a warning in the image, and an error outside the image', async () => {
  expect((await read(open)).notes).toEqual([expect.stringMatching(/^no login is needed on PLAINTEXT\. Everyone/)]);
  await expect(readContainer({ ...open, KAFKA_NODE_ID: '1' })).rejects.toThrow('Choose --secure or --insecure');
});

test.each<{ listeners: string; settings: Record<string, string>; warning?: RegExp }>([
  { listeners: 'SSL://:9092', settings: {}, warning: /^no login is needed on SSL\..* ssl\.client\.auth=required/ },
  { listeners: 'SSL://:9092', settings: { KAFKA_SSL_CLIENT_AUTH: 'requested' }, warning: /^no login is needed on SSL\./ },
  { listeners: 'SSL://:9092', settings: { KAFKA_SSL_CLIENT_AUTH: 'required' } },
  { listeners: 'SSL://:9092', settings: { KAFKA_LISTENER_NAME_SSL_SSL_CLIENT_AUTH: 'required' } },
  { listeners: 'SSL://:9092', settings: { KAFKA_LITE_INSECURE: 'true' } },
  { listeners: 'SSL://localhost:9092', settings: {} },
  { listeners: 'SASL_SSL://:9092', settings: {} },
  { listeners: 'PLAINTEXT://:9092,SASL_SSL://:9093', settings: {}, warning: /^no login is needed on PLAINTEXT\..* data\.$/ },
])('$listeners with $settings causes a warning only if strangers need no login', async ({ listeners, settings, warning }) => {
  for (const start of [read, readContainer]) {
    const { notes } = await start({ KAFKA_NODE_ID: '1', KAFKA_LISTENERS: listeners, ...settings });

    expect(notes.filter((note) => note.startsWith('no login'))).toEqual(warning ? [expect.stringMatching(warning)] : []);
  }
});

test('flags and a properties file override the defaults of the image', async () => {
  const files = { '/own.properties': 'broker.id=1\nlisteners=PLAINTEXT://:7000\nlog.dir=/own' };

  expect(await read({}, { files, flags: { properties: '/own.properties', id: '0' } })).toMatchObject({
    id: 0,
    port: 7000,
    directory: '/own',
  });
});

test('an empty variable counts as missing', async () => {
  expect(await read({ ...open, KAFKA_NODE_ID: '', KAFKA_LOG_DIRS: '', KAFKA_NUM_PARTITIONS: '' })).toMatchObject({
    id: 1,
    directory: '/data',
  });
});

test('a container keeps using /data if it contains data, even if another volume is mounted', async () => {
  const files = { '/data/meta.properties': '#\nnode.id=1\nversion=1\n' };

  expect((await read(open, { files, volumes: ['/var/lib/kafka'] })).directory).toBe('/data');
  expect((await read(open, { volumes: ['/var/lib/kafka/data'] })).directory).toBe('/var/lib/kafka/data');
});

const withData = (...directories: string[]) =>
  Object.fromEntries(directories.map((directory) => [`${directory}/meta.properties`, '#\nnode.id=1\nversion=1\n']));

test.each<TestContainer & { expected: string }>([
  { volumes: [], expected: '/data' },
  { volumes: ['/data'], expected: '/data' },
  { volumes: ['/data', '/var/lib/kafka/data'], expected: '/var/lib/kafka/data' },
  { volumes: ['/data'], files: withData('/var/lib/kafka/data'), expected: '/var/lib/kafka/data' },
  { volumes: ['/var/lib/kafka'], files: withData('/var/lib/kafka/data'), expected: '/var/lib/kafka/data' },
  { volumes: ['/var/lib/kafka'], files: { '/var/lib/kafka/kafka-lite-data/other': '' }, expected: '/var/lib/kafka/kafka-lite-data' },
  { volumes: [], files: withData('/kafka/kafka-logs-box'), expected: '/kafka/kafka-logs-box' },
])('with volumes at $volumes and the files $files, the data directory is $expected', async ({ expected, ...container }) => {
  expect((await read({ ...open, HOSTNAME: 'box' }, container)).directory).toBe(expected);
});

test('data in two volumes is rejected, unless the user has chosen a data directory or needs none', async () => {
  const files = withData('/data', '/var/lib/kafka/data');

  await expect(read(open, { files })).rejects.toThrow('/var/lib/kafka/data and /data each contain the data of a broker');
  expect((await read({ ...open, KAFKA_LOG_DIRS: '/data' }, { files })).directory).toBe('/data');
  expect((await read(open, { files, flags: { data: '/data' } })).directory).toBe('/data');
  expect((await read(open, { files, flags: { memory: true } })).directory).toBeUndefined();
});

test.each<Record<string, string>>([{}, { KAFKA_LOG_DIRS: '/var/lib/kafka/data' }])(
  "a volume whose data the image's volume may hide is rejected: %j",
  async (more) => {
    await expect(read({ ...open, ...more }, { volumes: ['/var/lib/kafka'] })).rejects.toThrow(
      'Mount that volume at /data instead, and set KAFKA_LOG_DIRS=/data/data.',
    );
  },
);

test.each([
  { volumes: [], directory: '/data', files: {}, isNoted: true },
  { volumes: ['/data'], directory: '/tmp/kraft-combined-logs', files: {}, isNoted: true },
  { volumes: ['/data'], directory: '/data', files: {}, isNoted: false },
  { volumes: [], directory: '/data', files: withData('/data'), isNoted: false },
])("a broker says that it starts empty only outside the user's volumes: %j", async ({ directory, isNoted, ...container }) => {
  const { notes } = await read({ KAFKA_LITE_INSECURE: 'true', KAFKA_LOG_DIRS: directory }, container);

  expect(notes).toEqual(isNoted ? [expect.stringContaining(`starts empty, in ${directory}.`)] : []);
});

test.each(['/var/lib/redpanda', '/var/lib/redpanda/data'])(
  'a volume at %s is rejected, unless the user has chosen a data directory',
  async (path) => {
    const volumes = [path];

    await expect(read(open, { volumes })).rejects.toThrow(`The volume at ${path} is for Redpanda`);
    expect((await read({ ...open, KAFKA_LOG_DIRS: '/own' }, { volumes })).directory).toBe('/own');
    expect((await read(open, { volumes: [path, '/var/lib/kafka/data'] })).directory).toBe('/var/lib/kafka/data');
  },
);

test.each([
  { kind: 'ZooKeeper', text: 'broker.id=1\nversion=0\n', fix: '`topic copy`' },
  { kind: 'KRaft', text: '#\n#Mon Mar 02 10:15:00 UTC 2026\nnode.id=1\nversion=1\n', fix: '`adopt`' },
])('a volume that holds Apache Kafka data with $kind is rejected', async ({ text, fix }) => {
  const container = { files: { '/bitnami/kafka/data/meta.properties': text }, volumes: ['/bitnami/kafka'] };

  await expect(read(open, container)).rejects.toThrow(new RegExp(`/bitnami/kafka/data contains the data of Apache Kafka.*${fix}`));
});

test('outside the image, a data directory of Apache Kafka is rejected too', async () => {
  const files = { '/kafka/meta.properties': '#\n#Mon Mar 02 10:15:00 UTC 2026\nnode.id=1\nversion=1\n' };

  await expect(readContainer({}, { files, flags: { id: '1', data: '/kafka' } })).rejects.toThrow('run `adopt` on their directories');
});

test('a volume of Apache Kafka is rejected after an interrupted `adopt`, with a command for this container', async () => {
  const files = {
    '/data/meta.properties': '#\n#Mon Mar 02 10:15:00 UTC 2026\nnode.id=1\nversion=1\n',
    '/data/metadata-election.json': '{}',
    '/proc/self/mountinfo': `9 8 8:1 /var/lib/docker/containers/0123456789ab${'c'.repeat(52)}/hostname /etc/hostname rw - ext4 /dev/sda1 rw\n`,
  };

  await expect(read(open, { files })).rejects.toThrow(/volumes\.sh \| sh -s adopt 0123456789ab$/);
});

test('a listener uses its own section of the JAAS file, and a variable overrides the file', async () => {
  const files = { '/jaas.conf': `KafkaServer { ${plain} user_a="x\\"y"; }; other.KafkaServer { ${plain} user_b="z"; };` };
  const usersOf = async (listener: string, more = {}) => {
    const { properties } = await read({ ...sasl, ...jaas, ...more }, { files });
    return [...parseJaasConfig(properties.get(`listener.name.${listener}.plain.sasl.jaas.config`)!).options];
  };

  expect(await usersOf('sasl_plaintext')).toEqual([['user_a', 'x"y']]);
  expect(await usersOf('other')).toEqual([['user_b', 'z']]);
  expect(await usersOf('other', { KAFKA_LISTENER_NAME_OTHER_PLAIN_SASL_JAAS_CONFIG: `${plain} user_c="v";` })).toEqual([['user_c', 'v']]);
});

test.each([
  ['a folded line', `${plain} \\ user_a="x" \\ user_b="y";`],
  ['continued lines', `${plain} \\\n  user_a="x" \\\n  user_b="y";\n`],
  ['escaped quotes', `${plain} user_a=\\"x\\" user_b=\\"y\\";`],
])('an environment variable with %s is parsed as in a properties file', async (_, value) => {
  const { properties } = await read({ ...sasl, KAFKA_SASL_JAAS_CONFIG: value });

  expect(Object.fromEntries(parseJaasConfig(properties.get('sasl.jaas.config')!).options)).toEqual({ user_a: 'x', user_b: 'y' });
});

test('outside the image, a backslash in an environment variable is kept', async () => {
  const environment = { KAFKA_NODE_ID: '1', KAFKA_LISTENERS: 'PLAINTEXT://localhost:9092', KAFKA_LOG_DIRS: 'C:\\temp' };

  expect((await readContainer(environment)).directory).toBe('C:\\temp');
});

test.each([
  ['are only stored, so that a removal also ends PLAIN logins', {}, []],
  ['are in the JAAS settings if no listener has SCRAM', { KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN' }, ['user_one', 'user_two', 'user_app']],
  [
    'are in the JAAS settings if brokers log in as them',
    { KAFKA_INTER_BROKER_USER: 'one', KAFKA_INTER_BROKER_PASSWORD: 'x', KAFKA_SUPER_USERS: 'User:one;User:two' },
    ['user_one', 'user_two'],
  ],
])('the users in KAFKA_CLIENT_USERS %s', async (_, more, expected) => {
  const users = { KAFKA_CLIENT_USERS: 'one,two,app', KAFKA_CLIENT_PASSWORDS: 'x,y,z', KAFKA_INTER_BROKER_LISTENER_NAME: 'OTHER' };

  const { properties } = await read({ ...sasl, ...users, ...more });

  expect(properties.get('listener.name.other.plain.sasl.jaas.config')?.match(/user_\w+/g) ?? []).toEqual(expected);
});

test('KAFKA_CLIENT_USERS adds users if --secure is set, and causes a warning if no listener has logins', () => {
  const environment = { KAFKA_CLIENT_USERS: 'one', KAFKA_CLIENT_PASSWORDS: 'x' };
  const readWith = (secure: boolean) =>
    readContainerSettings(brokerStartOf({ logLevel: 'info', secure }, { ...isolatedHost, environment }, memoryDisk()), memoryDisk());

  expect(readWith(true).variables).toMatchObject({ users: new Map([['one', 'x']]), notes: [] });
  expect(readWith(false).variables).toMatchObject({ users: new Map(), notes: [expect.stringContaining('has no effect')] });
});

test('the inter-broker login is added as a user only if it uses SCRAM and the broker has ZooKeeper settings', () => {
  const scram = {
    ...sasl,
    KAFKA_INTER_BROKER_LISTENER_NAME: 'OTHER',
    KAFKA_LISTENER_NAME_OTHER_SASL_JAAS_CONFIG: `${plain} username="admin" password="x";`,
    KAFKA_LISTENER_NAME_SASL__PLAINTEXT_SASL_JAAS_CONFIG: `${plain} username="unused" password="unused";`,
    KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'SCRAM-SHA-256',
  };
  const usersOf = (environment: Record<string, string>) => {
    const start = brokerStartOf({ logLevel: 'info' }, { ...isolatedHost, environment }, memoryDisk());
    return Object.fromEntries(readContainerSettings(start, memoryDisk()).variables.users!);
  };

  expect(usersOf({ ...scram, KAFKA_ZOOKEEPER_CONNECT: 'keeper' })).toEqual({ admin: 'x' });
  expect(usersOf({ ...scram, KAFKA_ZOOKEEPER_CONNECT: 'keeper', KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'PLAIN' })).toEqual({});
  expect(usersOf(scram)).toEqual({});
});

test.each<[string, Record<string, string>, string, TestContainer?]>([
  ['an invalid JAAS setting', { ...sasl, KAFKA_SASL_JAAS_CONFIG: plain }, 'KAFKA_SASL_JAAS_CONFIG: not a JAAS configuration'],
  ['a missing JAAS file', { ...sasl, ...jaas }, 'KAFKA_OPTS: cannot read /jaas.conf'],
  ['an invalid JAAS file', { ...sasl, ...jaas }, '/jaas.conf: not a JAAS file', { files: { '/jaas.conf': 'KafkaServer {' } }],
  ['a JAAS file for clients', { ...sasl, ...jaas }, 'has no section KafkaServer', { files: { '/jaas.conf': 'Client {};' } }],
  ["Bitnami's default password", { KAFKA_CFG_LISTENERS: 'SASL_PLAINTEXT://:9092' }, 'KAFKA_CLIENT_PASSWORDS: ...'],
  ['a user without a password', { ...sasl, KAFKA_CLIENT_USERS: 'a,b', KAFKA_CLIENT_PASSWORDS: 'x' }, 'one password for each user'],
  ['a Java class for logins', { ...sasl, KAFKA_SASL_SERVER_CALLBACK_HANDLER_CLASS: 'org.example.Ldap' }, 'Java classes cannot verify'],
  [
    "Kafka's handler for unsigned tokens",
    {
      ...sasl,
      KAFKA_SASL_ENABLED_MECHANISMS: 'OAUTHBEARER',
      KAFKA_SASL_SERVER_CALLBACK_HANDLER_CLASS: 'org.apache.kafka.OAuthBearerUnsecuredValidatorCallbackHandler',
    },
    'unsigned tokens',
  ],
  [
    'a check for revoked certificates',
    { KAFKA_LISTENERS: 'SSL://:9092', KAFKA_SSL_CLIENT_AUTH: 'required', KAFKA_OPTS: '-Xss1m -Dcom.sun.net.ssl.checkRevocation=true' },
    'KAFKA_OPTS: -Dcom.sun.net.ssl.checkRevocation=true: brokers do not check',
  ],
  ['an unknown authorizer', { ...open, KAFKA_AUTHORIZER_CLASS_NAME: 'org.example.Opa' }, 'KAFKA_AUTHORIZER_CLASS_NAME: '],
  ['a command in a variable', { ...open, BROKER_ID_COMMAND: 'hostname' }, 'KAFKA_NODE_ID: ...'],
  ['several voters without an id', { ...open, KAFKA_CONTROLLER_QUORUM_VOTERS: '1@a:1,2@b:1' }, 'this one has no id'],
  ['a broker without controllers', { ...open, KAFKA_NODE_ID: '1', KAFKA_PROCESS_ROLES: 'broker' }, 'knows no controller'],
])('%s is refused', async (_, environment, message, container) => {
  await expect(read(environment, container)).rejects.toThrow(message);
});

test('if one of several voters advertises only localhost, the error says which lines to change', async () => {
  const environment = { ...open, KAFKA_NODE_ID: '1', KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://localhost:19092' };
  const notesWith = async (voters: string) => (await read({ ...environment, KAFKA_CONTROLLER_QUORUM_VOTERS: voters })).notes.join();

  expect(await notesWith('1@a:9093,2@b:9093')).toMatch(/cannot reach localhost:19092.*KAFKA_INTER_BROKER_LISTENER_NAME/);
  expect(await notesWith('1@a:9093')).not.toContain('cannot reach');
  expect(await notesWith('1@localhost:9093,2@localhost:9094')).not.toContain('cannot reach');
});

test('one message lists all problems', async () => {
  const several = { KAFKA_ZOOKEEPER_CONNECT: 'keeper', KAFKA_BROKER_ID: '2', KAFKA_MIN_INSYNC_REPLICAS: '2' };
  const environment = { ...sasl, ...jaas, ...several, KAFKA_NUM_PARTITIONS: 'many' };

  await expect(read(environment)).rejects.toThrow(/KAFKA_OPTS.*KAFKA_CONTROLLER_QUORUM_VOTERS: 2@box:9092,.*KAFKA_NUM_PARTITIONS/s);
});

test('ZooKeeper settings with replication cause an error that shows the KRaft settings, unless the broker is the only voter', async () => {
  const environment = { ...open, KAFKA_ZOOKEEPER_CONNECT: 'keeper:2181', KAFKA_CFG_DEFAULT_REPLICATION_FACTOR: '2' };

  await expect(read(environment)).rejects.toThrow(
    /one of several, because KAFKA_CFG_DEFAULT_REPLICATION_FACTOR is 2\..*\n +KAFKA_NODE_ID: 1\n +KAFKA_CONTROLLER_QUORUM_VOTERS: 1@box:9092,/s,
  );
  expect((await read({ ...environment, KAFKA_CONTROLLER_QUORUM_VOTERS: '1@box:9092' })).peers).toEqual([]);
});

test('a broker whose settings imply several brokers but name neither ZooKeeper nor voters does not form its own cluster', async () => {
  await expect(read({ ...open, KAFKA_BROKER_ID: '3', KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '3' })).rejects.toThrow('one of several');
});

test.each<[string, Record<string, string>]>([
  ['its id is 7', { KAFKA_BROKER_ID: '7' }],
  ['its id is 102', { KAFKA_BROKER_ID: '102', KAFKA_ZOOKEEPER_CONNECT: 'keeper' }],
  ['its name is kafka-3', { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka-3:9092', KAFKA_ZOOKEEPER_CONNECT: 'keeper' }],
])('a single broker starts with a warning if %s', async (hint, more) => {
  const { peers, notes } = await read({ ...open, ...more });

  expect(peers).toEqual([]);
  expect(notes).toContainEqual(expect.stringContaining(`forms a cluster of its own, although ${hint}.`));
});

test('warnings name the ignored Java system properties, and the ignored login modules in a JAAS file', async () => {
  const environment = { ...sasl, KAFKA_OPTS: `${jaas.KAFKA_OPTS} -Djdk.tls.server.protocols=TLSv1.3` };
  const files = { '/jaas.conf': `KafkaServer { ${plain} user_a="b"; org.example.Ldap required; };` };

  const notes = (await read(environment, { files })).notes.join();

  expect(notes).toContain('KAFKA_OPTS: ignoring -Djdk.tls.server.protocols.');
  expect(notes).toContain('/jaas.conf: ignoring org.example.Ldap');
});

test("Bitnami's variable for client certificates becomes a broker setting, even if the listener name is misspelled", async () => {
  const { properties } = await read({ ...open, KAFKA_TLS_CLIENTZ_CLIENT_AUTH: 'required' });

  expect(properties.get('listener.name.clientz.ssl.client.auth')).toBe('required');
});
