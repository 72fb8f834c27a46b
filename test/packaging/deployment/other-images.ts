import { readFileSync, renameSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import type { Image } from '../../support/dockerfile.ts';
import type { Container, SimulatedNetwork } from '../../support/namespaces.ts';
import { until } from '../../support/until.ts';
import { handshakes } from './testcontainers.ts';

const plaintext = { KAFKA_LISTENERS: 'PLAINTEXT://:9092', KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://other:9092' };

/**
 * Tests what users of the images of Apache Kafka, Confluent and Bitnami expect of ours. It is not a test file, so that the image is built once.
 * @param setUp returns a network with the machines `other`, `init` and `client`
 */
export function testOtherImages(setUp: () => { image: Image; network: SimulatedNetwork }): void {
  const start = (name: string, changes: Partial<Image>, environment: Readonly<Record<string, string>> = {}) =>
    setUp().network.container(name, { ...setUp().image, ...changes }, environment);
  const logOf = ({ program }: Container) => program.output + program.errors;
  const untilHealthy = (container: Container) => until(() => container.isHealthy(), { forMs: 60_000, details: () => logOf(container) });

  describe('in place of another Kafka image', () => {
    afterEach(async () => {
      for (const name of ['other', 'init']) await setUp().network.kill(name);
    });

    test('an init container that starts before the broker waits for it, and the usual health checks succeed', async () => {
      const script = `set -e; echo waiting
        kafka-topics --bootstrap-server other:9092 --create --if-not-exists --topic orders --partitions 2 --replication-factor 1
        cub kafka-ready -b other:9092 1 20
        kafka-topics --zookeeper zookeeper:2181 --list`;
      const init = await start('init', { command: ['bash', '-c', script] });
      await init.program.until('waiting');
      expect(await init.isHealthy()).toBe(false);

      const broker = await start('other', {}, plaintext);

      expect(await broker.exec('cub', 'kafka-ready', '-z', 'localhost:2181', '1', '60')).toMatchObject({ code: 0 });
      expect(await init.program.ended, logOf(init)).toBe(0);
      expect(init.program.output).toBe('waiting\nCreated topic orders.\norders\n');
      await untilHealthy(broker);
      for (const check of [
        '/opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server localhost:9092 | grep -q "id: 1"',
        '/opt/bitnami/kafka/bin/kafka-topics.sh --zookeeper zookeeper:2181 --describe --topic orders | grep -q "PartitionCount: 2"',
        'echo paid | /bin/kafka-console-producer --broker-list localhost:9092 --topic health',
        'kafka-console-consumer.sh --bootstrap-server localhost:9092 --topic health --from-beginning --max-messages 1 | grep -qx paid',
        'nc -z localhost 9092 && ! nc -z localhost 9099',
        "bash -c 'echo > /dev/tcp/localhost/9092'",
        'curl -fs localhost:9092/readyz',
      ])
        expect(await broker.exec('sh', '-c', check), check).toMatchObject({ code: 0 });
      expect(readFileSync(`/proc/${broker.program.process.pid}/maps`, 'utf8')).toMatch(
        /kafka-lite-cluster\/node_modules\/\S*crc32\S*\.node/,
      );
    });

    test("Bitnami's scripts start a broker as user 1001, and the health check needs no login, and notices a broker that hangs", async () => {
      const scripts = '/opt/bitnami/scripts/kafka';
      const broker = await start(
        'other',
        { user: '1001:0', entrypoint: [`${scripts}/entrypoint.sh`], command: [`${scripts}/run.sh`] },
        { KAFKA_LISTENERS: 'SASL_PLAINTEXT://other:7001', KAFKA_LITE_SECURE: 'true', KAFKA_LOG_DIRS: '/bitnami/kafka/data' },
      );
      await untilHealthy(broker);

      broker.program.signal('SIGSTOP');

      await until(
        async () => {
          utimesSync(broker.pathOf('/dev/shm/kafka-lite-cluster.health'), 0, 0);
          return !(await broker.isHealthy());
        },
        { forMs: 5_000 },
      );
      broker.program.signal('SIGCONT');
      await untilHealthy(broker);
    });

    test('users that tools add before kafka-server-start can log in, with the login of a JAAS file', async () => {
      const script = `set -e
        kafka-storage.sh format -t any -c server.properties --add-scram 'SCRAM-SHA-512=[name=app,password="s=1"]'
        kafka-configs --zookeeper zookeeper:2181 --alter --user shop --add-config 'SCRAM-SHA-512=[password=long]'
        kafka-configs --zookeeper zookeeper:2181 --alter --user shop --add-config 'SCRAM-SHA-256=[password=short]'
        exec kafka-server-start.sh /opt/kafka/config/server.properties --override listeners=SASL_PLAINTEXT://:9092`;
      const environment = { KAFKA_ADVERTISED_LISTENERS: 'SASL_PLAINTEXT://other:9092', KAFKA_SASL_ENABLED_MECHANISMS: 'SCRAM-SHA-512' };
      const broker = await start('other', { command: ['bash', '-c', script] }, environment);
      await untilHealthy(broker);
      writeFileSync(broker.pathOf('/client.properties'), 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512');
      const logIn = async (password: string, user = 'app') => {
        writeFileSync(broker.pathOf('/jaas'), `KafkaClient { ScramLoginModule required username="${user}" password="${password}"; };`);
        const tool = 'kafka-topics --bootstrap-server other:9092 --command-config /client.properties --list';
        return broker.exec('env', 'KAFKA_OPTS=-Djava.security.auth.login.config=/jaas', ...tool.split(' '));
      };

      expect(await logIn('s=1')).toMatchObject({ code: 0, stderr: '' });
      expect(await logIn('long', 'shop')).toMatchObject({ code: 0, stderr: '' });
      expect(await logIn('wrong')).toMatchObject({ code: 1, stderr: expect.stringContaining('rejected') });
    });

    test('the entry point runs programs and our own commands', async () => {
      const idle = await start('init', { command: ['tail', '-f', '/dev/null'] });
      const enter = (...words: string[]) => idle.exec(...setUp().image.entrypoint, ...words);

      expect(await enter('sh', '-c', 'exit 7')).toMatchObject({ code: 7 });
      expect(await enter('sh', '-c', 'read -ra words <<< "a b" && [[ $words == a ]]')).toMatchObject({ code: 0 });
      expect(await idle.exec('env', 'SHA-512=kept', ...setUp().image.entrypoint, 'printenv', 'SHA-512')).toMatchObject({ code: 0 });
      expect(await enter('--version')).toMatchObject({ code: 0, stdout: expect.stringMatching(/^\d+\.\d+/) });
      expect(await enter('tail', '--help')).toMatchObject({ code: 0, stdout: expect.stringContaining('kafka-lite-cluster tail') });
      expect(await enter('kafka-log-dirs.sh')).toMatchObject({ code: 1, stderr: expect.stringContaining('kafka-lite-cluster topic') });
      expect(await enter('kafka-topics', '--zookeeper', 'zookeeper:2181', '--list')).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('--bootstrap-server kafka:9092'),
      });
      expect(idle.program.process.exitCode).toBe(null);
    });

    test.each(handshakes)('Testcontainers gets a ready broker: $module', async (handshake) => {
      const { replacesEntrypoint, environment, script, shell, awaited, ports = [] } = handshake;
      const command = ['sh', '-c', `until [ -f /start.sh ]; do sleep 0.05; done; ${shell} -e /start.sh`];
      const container = await start('other', { command, ...(replacesEntrypoint && { entrypoint: [] }) }, environment);

      writeFileSync(container.pathOf('/start.new'), script.join('\n'));
      renameSync(container.pathOf('/start.new'), container.pathOf('/start.sh'));

      await until(() => awaited.test(logOf(container)), { forMs: 60_000, details: () => logOf(container) });
      expect(await container.isHealthy()).toBe(true);
      for (const port of ports)
        await until(async () => (await container.exec('nc', '-z', 'other', String(port))).code === 0, { forMs: 30_000 });
      const client = [join(import.meta.dirname, 'kafkajs-round-trip.mjs'), 'other:9093', 'orders', '1', 'paid'];
      expect(await container.exec('kafka-lite-cluster', 'topic', 'create', 'orders', '-b', 'other:9092')).toMatchObject({ code: 0 });
      const { stdout, stderr } = await setUp().network.run('client', process.execPath, client);
      expect(stdout.trim(), stderr).toBe('{"seen":["other:9093"],"read":["paid-0"]}');
    });
  });
}
