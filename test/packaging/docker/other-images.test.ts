// Tests what users of the images of Apache Kafka, Confluent and Bitnami expect of ours.
import { expect, test } from 'vitest';
import { Container, createTemporary, healthcheck } from './container.ts';
import { docker, image, tryDocker } from './engine.ts';
import { roundTripInside } from './round-trip.ts';

const plaintext = { KAFKA_LISTENERS: 'PLAINTEXT://:9092', KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://other:9092' };
const hostname = '--hostname=other';

/** Runs the image with a command, until it exits. */
const enter = (...command: string[]) => tryDocker('run', '--rm', image, ...command);

test('the image runs as user 1000, and has the native modules, but no sources and no npm', async () => {
  const script = 'id -u; cd /opt/kafka-lite-cluster; ls node_modules; ls -d src /build; command -v npm';

  expect((await enter('sh', '-c', script)).stdout).toBe('1000\n@koromix\n@node-rs\n');
});

test('the image declares no health check, because Swarm would never let its brokers form a quorum', async () => {
  expect(JSON.parse(await docker('image', 'inspect', '--format={{json .Config}}', image))).not.toHaveProperty('Healthcheck');
});

test('an init container that starts before the broker waits for it, and the usual health checks succeed', async () => {
  const script = `set -e; echo waiting
    kafka-topics --bootstrap-server other:9092 --create --if-not-exists --topic orders --partitions 2 --replication-factor 1
    cub kafka-ready -b other:9092 1 20
    kafka-topics --zookeeper zookeeper:2181 --list`;
  const network = `--network=${await createTemporary('network')}`;
  const init = await Container.run({ flags: [network], command: ['bash', '-c', script] });
  await expect.poll(() => init.logs()).toContain('waiting');
  expect(await init.exec(healthcheck)).toMatchObject({ code: 1 });

  const broker = await Container.run({ flags: [network, hostname], environment: plaintext });

  expect(await broker.exec('cub', 'kafka-ready', '-z', 'localhost:2181', '1', '60')).toMatchObject({ code: 0 });
  expect(await init.exitCode(), await init.logs()).toBe(0);
  expect(await docker('logs', init.name)).toBe('waiting\nCreated topic orders.\norders');
  await broker.untilHealthy();
  for (const check of [
    '/opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server localhost:9092 | grep -q "id: 1"',
    '/opt/bitnami/kafka/bin/kafka-topics.sh --zookeeper zookeeper:2181 --describe --topic orders | grep -q "PartitionCount: 2"',
    'echo paid | /bin/kafka-console-producer --broker-list localhost:9092 --topic health',
    'kafka-console-consumer.sh --bootstrap-server localhost:9092 --topic health --from-beginning --max-messages 1 | grep -qx paid',
    'nc -z localhost 9092 && ! nc -z localhost 9099',
    "bash -c 'echo > /dev/tcp/localhost/9092'",
    'curl -fs localhost:9092/readyz',
    'wget -q --spider http://localhost:9092/readyz',
    'netstat -ltn | grep -q :9092',
  ])
    expect(await broker.exec('sh', '-c', check), check).toMatchObject({ code: 0 });
  expect((await broker.exec('sh', '-c', 'cat /proc/[0-9]*/maps')).stdout).toMatch(/kafka-lite-cluster\/node_modules\/\S*crc32\S*\.node/);
});

test.each([{ flags: [] }, { flags: ['--entrypoint=/etc/confluent/docker/run'] }])(
  '`pgrep -f kafka` and `ps` find the process of the broker: %j',
  async ({ flags }) => {
    const broker = await Container.run({ flags: [hostname, ...flags], environment: plaintext });
    await broker.untilHealthy();

    const [, pid] = /:9092 .* (\d+)\//.exec((await broker.exec('netstat', '-ltnp')).stdout)!;

    expect((await broker.exec('pgrep', '-f', 'kafka')).stdout.split('\n')).toContain(pid);
    expect((await broker.exec('ps', '-o', 'args=', pid!)).stdout).toContain('kafka');
  },
);

test("Bitnami's scripts start a broker as user 1001; the health check needs no login and detects a hanging broker", async () => {
  const scripts = '/opt/bitnami/scripts/kafka';
  const broker = await Container.run({
    flags: [hostname, '--user=1001', `--entrypoint=${scripts}/entrypoint.sh`],
    command: [`${scripts}/run.sh`],
    environment: { KAFKA_LISTENERS: 'SASL_PLAINTEXT://other:7001', KAFKA_LITE_SECURE: 'true', KAFKA_LOG_DIRS: '/bitnami/kafka/data' },
  });
  await broker.untilHealthy();

  await docker('kill', '--signal=STOP', broker.name);

  const checkLater = `touch -d '1 minute ago' /dev/shm/kafka-lite-cluster.health*; ${healthcheck}`;
  expect(await broker.exec('sh', '-c', checkLater)).toMatchObject({ code: 1, stdout: expect.stringContaining('has not reported') });
  await docker('kill', '--signal=CONT', broker.name);
  await expect.poll(() => broker.exec(healthcheck)).toMatchObject({ code: 0 });
});

test("users that Kafka's tools add before `kafka-server-start` runs can log in with the credentials from a JAAS file", async () => {
  const script = `set -e
    kafka-storage.sh format -t any -c server.properties --add-scram 'SCRAM-SHA-512=[name=app,password="s=1"]'
    kafka-configs --zookeeper zookeeper:2181 --alter --user shop --add-config 'SCRAM-SHA-512=[password=long]'
    kafka-configs --zookeeper zookeeper:2181 --alter --user shop --add-config 'SCRAM-SHA-256=[password=short]'
    exec kafka-server-start.sh /opt/kafka/config/server.properties --override listeners=SASL_PLAINTEXT://:9092`;
  const environment = { KAFKA_ADVERTISED_LISTENERS: 'SASL_PLAINTEXT://other:9092', KAFKA_SASL_ENABLED_MECHANISMS: 'SCRAM-SHA-512' };
  const broker = await Container.run({ flags: [hostname], command: ['bash', '-c', script], environment });
  await broker.untilHealthy();
  const write = (file: string, text: string) => docker('exec', broker.name, 'sh', '-c', `echo "$0" > ${file}`, text);
  await write('client.properties', 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512');
  const logIn = async (password: string, user = 'app') => {
    await write('jaas', `KafkaClient { ScramLoginModule required username="${user}" password="${password}"; };`);
    const tool = 'kafka-topics --bootstrap-server other:9092 --command-config client.properties --list';
    return broker.exec('env', 'KAFKA_OPTS=-Djava.security.auth.login.config=jaas', ...tool.split(' '));
  };

  expect(await logIn('s=1')).toMatchObject({ code: 0, stderr: '' });
  expect(await logIn('long', 'shop')).toMatchObject({ code: 0, stderr: '' });
  expect(await logIn('wrong')).toMatchObject({ code: 1, stderr: expect.stringContaining('rejected') });
});

test('the entry point runs both other programs and kafka-lite-cluster commands', async () => {
  expect(await enter('sh', '-c', 'exit 7')).toMatchObject({ code: 7 });
  expect(await enter('sh', '-c', 'read -ra words <<< "a b" && [[ $words == a ]]')).toMatchObject({ code: 0 });
  expect(await enter('--version')).toMatchObject({ code: 0, stdout: expect.stringMatching(/^\d+\.\d+/) });
  expect(await enter('tail', '--help')).toMatchObject({ code: 0, stdout: expect.stringContaining('kafka-lite-cluster tail') });
  expect(await enter('kafka-log-dirs.sh')).toMatchObject({ code: 1, stderr: expect.stringContaining('kafka-lite-cluster topic') });
  expect(await enter('kafka-topics', '--zookeeper', 'zookeeper:2181', '--list')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('--bootstrap-server kafka:9092'),
  });
});

test.each([
  { command: ['redpanda', 'start', '--smp', '1'] },
  { command: ['redpanda start', '--smp 1'] },
  { command: ['start', '--node-id=0'] },
  { command: ['--kafka-addr internal://0.0.0.0:9092'] },
  { command: ['sh', '-c', 'rpk topic create orders'] },
  { flags: ['--entrypoint=/usr/bin/rpk'], command: ['redpanda', 'start'] },
  { flags: ['--volume=/var/lib/redpanda/data'], command: ['broker'] },
  { flags: ['--volume=/var/lib/redpanda/data'], command: ['up'] },
])('a container that is configured for Redpanda exits with one error that names the guide: %j', async (options) => {
  const container = await Container.run({ environment: plaintext, ...options });

  await expect.poll(() => container.state()).toMatchObject({ Running: false, ExitCode: 2 });
  expect(await container.logs()).toMatch(/^error: .* See "From Redpanda" in docs\/migration\.md\.\n$/);
});

test.each<{ variables: Record<string, string>; hasInfoLines: boolean }>([
  { variables: { KAFKA_LOG4J_ROOT_LOGLEVEL: 'WARN' }, hasInfoLines: false },
  { variables: { KAFKA_LITE_LOG_LEVEL: 'silent' }, hasInfoLines: false },
  { variables: { KAFKA_LOG4J_ROOT_LOGLEVEL: 'LOUD' }, hasInfoLines: true },
])(
  'with $variables a broker prints the line that Testcontainers waits for; info lines: $hasInfoLines',
  async ({ variables, hasInfoLines }) => {
    const broker = await Container.run({ flags: [hostname], environment: { ...plaintext, ...variables } });

    await expect.poll(() => broker.logs()).toContain('Transitioning from RECOVERY to RUNNING, Kafka Server started');

    expect(/\binfo\b/i.test(await broker.logs())).toBe(hasInfoLines);
  },
);

test('a script with the steps of Testcontainers for .NET starts a broker', async () => {
  const script = `echo > /etc/confluent/docker/ensure
    echo clientPort=2181 > zk.properties
    zookeeper-server-start zk.properties &
    export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://other:9093,BROKER://$(hostname -i):9092,
    exec /etc/confluent/docker/run`;
  const environment = {
    KAFKA_BROKER_ID: '1',
    KAFKA_NODE_ID: '1',
    KAFKA_LISTENERS: 'PLAINTEXT://:9093,BROKER://:9092,CONTROLLER://:9094',
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
    KAFKA_INTER_BROKER_LISTENER_NAME: 'BROKER',
    KAFKA_CONTROLLER_QUORUM_VOTERS: '1@localhost:9094',
    KAFKA_ZOOKEEPER_CONNECT: 'localhost:2181',
  };

  const broker = await Container.run({ flags: [hostname, '--entrypoint=bash'], command: ['-ec', script], environment });

  await expect.poll(() => broker.logs()).toMatch(/\[KafkaServer id=\d+\] started/);
  expect(await roundTripInside(broker, '--bootstrap-server other:9093')).toEqual(['other:9093']);
});
