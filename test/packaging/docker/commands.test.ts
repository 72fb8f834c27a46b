/** All commands in the image agree on the data directory, the broker's address and its health. */
import { expect, test } from 'vitest';
import { until } from '../../support/until.ts';
import { Container, createTemporary, healthcheck } from './container.ts';
import { docker, image } from './engine.ts';

const insecure = { KAFKA_LITE_INSECURE: 'true' };
const write = 'kafka-lite-cluster topic create orders > /dev/null && echo paid | kafka-lite-cluster produce orders';
const read = 'kafka-lite-cluster consume orders --exit';

async function startHealthy(...options: Parameters<typeof Container.run>): Promise<Container> {
  const container = await Container.run(...options);
  await container.untilHealthy();
  return container;
}

function shell({ name }: Container, script: string): Promise<string> {
  return docker('exec', name, 'sh', '-c', script);
}

test.each([
  { command: 'up', other: 'broker', path: '/data' },
  { command: 'broker', other: 'up', path: '/var/lib/kafka/data' },
])(
  '`$command` stores its records in the volume at $path under any user id, and `$other` refuses to use that volume',
  async ({ command, other, path }) => {
    const options = { environment: insecure, flags: [`--volume=${await createTemporary('volume')}:${path}`, '--user=4321:4321'] };
    const first = await startHealthy({ ...options, command: [command] });
    await shell(first, write);
    await docker('stop', first.name);
    expect(await first.exitCode()).toBe(0);

    const refused = await Container.run({ ...options, command: [other] });
    expect(await refused.exitCode()).toBe(2);
    const advised = /Use the command `(.+?)`/.exec(await refused.logs())![1]!;

    expect(await shell(await startHealthy({ ...options, command: advised.split(' ') }), read)).toBe('paid');
  },
);

test('commands reach their broker, although it advertises a port that exists only on the host', async () => {
  const broker = await startHealthy({
    environment: { KAFKA_LISTENERS: 'PLAINTEXT://:9092', KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://localhost:29092' },
  });

  // A second broker comes and goes.
  await shell(
    broker,
    'kafka-lite-cluster broker --id=2 --port=9555 --memory > /tmp/out & until grep -q running /tmp/out; do sleep 0.1; done; kill $!',
  );

  expect(await shell(broker, `${write} && ${read}`)).toBe('paid');
  expect(await shell(broker, 'kafka-lite-cluster doctor')).toMatch(/controller/i);
});

test("in a secure container, CLI commands find the CA, and suggest the file with the admin's login", async () => {
  const broker = await startHealthy({ environment: { KAFKA_LITE_SECURE: 'true' } });
  await until(async () => (await broker.logs()).includes('running on'));

  const { stderr } = await broker.exec('kafka-lite-cluster', 'topic', 'list');

  expect(stderr).toContain('--command-config=/data/security/client.properties');
  await shell(broker, 'kafka-lite-cluster topic list --command-config=/data/security/client.properties && kafka-lite-cluster join-token');
});

test('the health check fails while /readyz does, and says why', async () => {
  const cluster = await startHealthy({ command: ['up', '--memory'] });
  const check = () => cluster.exec(healthcheck);

  await shell(cluster, `curl -fsS -X PUT localhost:8080/v1/faults/3 -d '{"isolated":true}'`);
  await until(async () => (await check()).stdout.startsWith('broker 3: this broker is cut off'));

  await shell(cluster, `curl -fsS -X PUT localhost:8080/v1/faults/3 -d '{"isolated":false}'`);
  await until(async () => (await check()).stdout === 'ready\n');
});

test.each(['broker', 'up'])(
  '`%s` suggests a chown command if root owns the data directory, and starts successfully after the chown',
  async (command) => {
    const volume = `--volume=${await createTemporary('volume')}:/data:nocopy`;
    const broker = await Container.run({ environment: insecure, flags: [volume, '--user=1001:1002'], command: [command] });
    expect(await broker.exitCode()).toBe(2);
    expect(await broker.logs()).toMatch(/uid 1001.* mounted at \/data: sudo chown -R 1001:1002 DIRECTORY/);

    await docker('run', '--rm', '--user=0', volume, image, 'chown', '-R', '1001:1002', '/data');
    await docker('start', broker.name);

    await broker.untilHealthy();
  },
);

test.each([{ command: ['broker'] }, { command: ['up'] }, { flags: ['--entrypoint=/etc/confluent/docker/run'] }])(
  '`docker stop` right after the start needs no SIGKILL: %j',
  async (options) => {
    const broker = await Container.run({ environment: insecure, ...options });

    await docker('stop', broker.name);

    expect([0, 143]).toContain(await broker.exitCode());
  },
);
