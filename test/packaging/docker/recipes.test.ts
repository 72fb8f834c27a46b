import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { codeBlocksOf } from '../../support/pages.ts';
import { ComposeProject } from './compose-project.ts';
import { Container, createTemporary, healthcheck } from './container.ts';
import { docker, image } from './engine.ts';
import { roundTrip, roundTripInside } from './round-trip.ts';

const ids = [1, 2, 3];
const addresses = ids.map((id) => `kafka-${id}:9092`);

function recipesOf(page: string): string[] {
  return codeBlocksOf(page).flatMap(({ note, code }) => (note === 'run by test/packaging/docker/recipes.test.ts' ? [code.trim()] : []));
}

/** Creates a project from the text of a Compose file, with the image under test. The end of the test removes the project. */
function createProject(recipe: string): ComposeProject {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'kafka-lite-recipe-'));
  const file = join(folder.path, 'compose.yaml');
  writeFileSync(file, recipe.replaceAll(/image: \S*kafka-lite-cluster\S*/g, `image: ${image}`));
  const project = new ComposeProject(file);
  onTestFinished(() => project.remove().finally(folder.remove));
  return project;
}

/** Starts one of three brokers, with the usual variables of deployment.md. */
function startBroker(id: number, flags: readonly string[], environment: object): Promise<Container> {
  return Container.run({
    flags: [...flags, `--network-alias=kafka-${id}`],
    environment: { KAFKA_NODE_ID: String(id), KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: addresses.join(), ...environment },
  });
}

test('the `docker run` of deployment.md starts a broker for clients on this machine', async () => {
  const [, flags] = /^docker run (.*) \S*kafka-lite-cluster\S*$/.exec(recipesOf('docs/operating/deployment.md')[0]!)!;

  const broker = await Container.run({ flags: flags!.split(' ') });

  await broker.untilHealthy();
  expect(await roundTrip('localhost:9092')).toEqual(['localhost:9092']);
});

test('the `docker run` of any-language.md offers the control port to this machine', async () => {
  const [, flags, command] = /^docker run (.*) \S*kafka-lite-cluster\S* (up .*)$/.exec(recipesOf('docs/any-language.md')[0]!)!;
  const control = async (name: string, body: object) =>
    (await fetch(`http://localhost:9095/${name}`, { method: 'POST', body: JSON.stringify(body) })).json();
  const cluster = await Container.run({ flags: flags!.split(' '), command: command!.split(' ') });
  await cluster.untilHealthy();

  await control('inject', { fault: { api: 'Produce', error: 'NOT_LEADER_OR_FOLLOWER', times: 1 } });

  expect(await roundTrip('localhost:9092')).toEqual(['localhost:9092', 'localhost:9093', 'localhost:9094']);
  expect(await control('faultHits', { injection: 0 })).toEqual({ result: 1 });
  expect(await control('reset', {})).toEqual({ result: {} });
});

test('the Compose file of deployment.md serves clients on this machine and in containers', async () => {
  const project = createProject(recipesOf('docs/operating/deployment.md')[1]!);

  await project.compose('up', '--detach', '--wait');

  expect(await project.container('kafka').state()).toMatchObject({ Health: { Status: 'healthy' } });
  expect(await roundTrip('localhost:9092')).toEqual(['localhost:9092']);
  expect(await roundTripInside(project.container('kafka'), '--bootstrap-server kafka:19092')).toEqual(['kafka:19092']);
});

test('brokers and clients in one Docker network need no advertised addresses', async () => {
  const flags = [`--network=${await createTemporary('network')}`];
  const environment = { KAFKA_LITE_INSECURE: 'true', KAFKA_LISTENERS: 'PLAINTEXT://:9092' };

  const brokers = await Promise.all(ids.map((id) => startBroker(id, flags, environment)));

  for (const broker of brokers) await broker.untilHealthy();
  const format = '--format={{range .NetworkSettings.Networks}}{{.IPAddress}}:9092{{end}}';
  const ownAddresses = await Promise.all(brokers.map(({ name }) => docker('inspect', format, name)));
  expect(await roundTripInside(brokers[0]!, '--bootstrap-server kafka-2:9092')).toEqual(ownAddresses.sort());
});

test('the Compose file of migration.md creates its topic, and the topic is still in the volume after `docker compose down`', async () => {
  const project = createProject(recipesOf('docs/migration.md')[0]!);
  const [kafka, topics] = [project.container('kafka'), project.container('topics')];

  await project.compose('up', '--detach');

  expect([await topics.exitCode(), await topics.logs()]).toEqual([0, 'Created orders with 3 partitions and 1 replica each.\n']);
  expect(await kafka.logs()).toMatch(/^note: CLUSTER_ID: ignored/m);
  expect(await roundTrip('localhost:9092')).toEqual(['localhost:9092']);

  await project.compose('down');
  await project.compose('up', '--detach');

  expect([await topics.exitCode(), await topics.logs()]).toEqual([0, 'orders already exists.\n']);
});

test("the Compose file for users of Redpanda serves records and schemas on Redpanda's ports, and keeps them in its volume", async () => {
  const project = createProject(recipesOf('docs/migration.md')[1]!);
  const topics = project.container('topics');
  const versions = 'subjects/orders-value/versions';

  await project.compose('up', '--detach');

  expect([await topics.exitCode(), await topics.logs()]).toEqual([0, 'Created orders with 3 partitions and 1 replica each.\n']);
  expect(await roundTrip('localhost:19092')).toEqual(['localhost:19092']);
  const app = await Container.run({ flags: [`--network=${project.network}`], command: ['sleep', 'infinity'] });
  expect(await roundTripInside(app, '--bootstrap-server redpanda:9092')).toEqual(['redpanda:9092']);
  const { stdout } = await app.exec('curl', '-sS', '--json', JSON.stringify({ schema: '"string"' }), `http://redpanda:8081/${versions}`);
  expect(JSON.parse(stdout)).toMatchObject({ id: 1 });

  await docker('stop', app.name);
  await project.compose('down');
  await project.compose('up', '--detach');

  expect([await topics.exitCode(), await topics.logs()]).toEqual([0, 'orders already exists.\n']);
  expect(await (await fetch(`http://localhost:18081/${versions}/1`)).json()).toMatchObject({ id: 1, schema: '"string"' });
});

test('the containers of security.md form a cluster that serves the admin, and rejects a client without a login', async () => {
  const [createCertificates, variables] = recipesOf('docs/operating/security.md');
  const network = `--network=${await createTemporary('network')}`;
  // Use volumes, because the owner of a mounted directory depends on the engine.
  const volumes = await Promise.all(ids.map(() => createTemporary('volume')));
  const mounts = ids.map((id) => `--volume=${volumes[id - 1]}:/mnt/broker-${id}`);
  const admin = await Container.run({ flags: [network, ...mounts], command: ['sleep', 'infinity'] });
  await docker('exec', admin.name, 'sh', '-ec', createCertificates!);
  await docker('exec', '--user=root', admin.name, 'sh', '-c', 'cp -a kafka-lite-certificates/broker-* /mnt');

  const brokers = await Promise.all(
    ids.map((id) =>
      startBroker(id, [network, `--volume=${volumes[id - 1]}:/run/secrets/kafka:ro`], {
        KAFKA_LISTENERS: 'PLAINTEXT://:9092',
        KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://kafka-${id}:9092`,
        ...parseEnv(variables!),
      }),
    ),
  );

  for (const broker of brokers) await broker.untilHealthy();
  const login = '--bootstrap-server kafka-1:9092 --command-config kafka-lite-certificates/client.properties';
  expect(await roundTripInside(admin, login)).toEqual(addresses);
  const { stdout } = await admin.exec('curl', '-sk', '-o', '/dev/null', '-w', '%{http_code}', 'https://kafka-1:9092/v1/topics');
  expect(stdout).toBe('401');
});

test('a new secure broker is healthy only after it has created the admin', async () => {
  const script = `kafka-lite-cluster broker --secure &
    until ${healthcheck} > /dev/null; do kill -0 $!; done
    ls /data/security/client.properties`;

  const broker = await Container.run({ command: ['sh', '-ec', script] });

  expect(await broker.exitCode(), await broker.logs()).toBe(0);
});
