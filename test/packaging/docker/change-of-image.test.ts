/** A Compose stack gets our image in place of another. Compose keeps an anonymous volume only if both images declare its path. */
import { cpSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { KafkaProcesses } from '../../support/kafka-processes.ts';
import { codeBlocksOf } from '../../support/pages.ts';
import { runSuccessfully } from '../../support/processes.ts';
import { ComposeProject } from './compose-project.ts';
import { Container, healthcheck } from './container.ts';
import { commandTimeoutMs, docker, image, uniqueName } from './engine.ts';

const folder = mkdtempDisposableSync(join(tmpdir(), 'kafka-lite-change-'));
const shell = (command: string, cwd = folder.path) => runSuccessfully('sh', ['-ec', command], { cwd, timeoutMs: commandTimeoutMs });
const write = (value: string, flags = '') =>
  `kafka-lite-cluster topic create orders ${flags} && echo ${value} | kafka-lite-cluster produce orders ${flags}`;
const environment = {
  KAFKA_NODE_ID: '1',
  KAFKA_PROCESS_ROLES: 'broker,controller',
  KAFKA_LISTENERS: 'PLAINTEXT://:9092,CONTROLLER://:9093',
  KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://localhost:9092',
  KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
  KAFKA_CONTROLLER_QUORUM_VOTERS: '1@localhost:9093',
};

/** Writes two data directories, each with one record that has the name of the directory. */
beforeAll(async () => {
  const kafka = await KafkaProcesses.start(1, { heap: '256m', startMs: commandTimeoutMs });
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => kafka.stop());
  await docker('run', '--rm', '--network=host', image, 'sh', '-c', write('kafka', `-b ${kafka.bootstrap}`));
  await kafka.kill(1, 'SIGTERM');
  cpSync(kafka.dataDirectoryOf(1), join(folder.path, 'kafka'), { recursive: true });

  const own = new Container(uniqueName());
  cleanup.defer(async () => void (await docker('rm', '--force', '--volumes', own.name)));
  const variables = Object.entries(environment).map(([name, value]) => `--env=${name}=${value}`);
  await docker('run', '--detach', `--name=${own.name}`, `--health-cmd=${healthcheck}`, '--health-interval=1s', ...variables, image);
  await own.untilHealthy();
  await docker('exec', own.name, 'sh', '-c', write('own'));
  await docker('stop', own.name);
  await docker('cp', `${own.name}:/data`, join(folder.path, 'own'));
}, commandTimeoutMs);

afterAll(() => folder.remove());

interface Service {
  readonly volumes?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
}

/** A stack with the service `kafka`. */
class Stack {
  readonly #folder = mkdtempDisposableSync(join(folder.path, 'stack-')).path;
  readonly project = new ComposeProject(join(this.#folder, 'compose.yaml'));
  readonly broker = this.project.container('kafka');

  /**
   * Creates the container of an image that has only data, which Docker copies to new volumes.
   * @param declared the paths of VOLUME in the imitated image
   */
  static async create(declared: string[], data: Record<string, 'kafka' | 'own'>, service: Service = {}): Promise<Stack> {
    const [stack, tag] = [new Stack(), uniqueName()];
    const copies = Object.entries(data).map(([path, source]) => `COPY --chown=1000:1000 ${source} ${path}`);
    const lines = ['FROM scratch', ...copies, ...declared.map((path) => `VOLUME ${path}`), 'CMD ["none"]'];
    writeFileSync(join(folder.path, 'Dockerfile'), lines.join('\n'));
    await docker('build', '--tag', tag, folder.path);
    onTestFinished(() => stack.project.remove().finally(() => docker('rmi', tag)));
    stack.#write(tag, service);
    await stack.project.compose('create');
    return stack;
  }

  /** Starts the service with our image. */
  async up(service: Service = {}, ...flags: string[]): Promise<void> {
    this.#write(image, service);
    await this.project.compose('up', '--detach', ...flags);
  }

  /** Runs commands in the folder of the Compose file. */
  run(commands: string): Promise<string> {
    return shell(`export COMPOSE_PROJECT_NAME=${this.project.name}\n${commands}`, this.#folder);
  }

  async refusal(): Promise<string> {
    const [code, logs] = [await this.broker.exitCode(), await this.broker.logs()];
    expect(code, logs).toBe(2);
    return logs;
  }

  /** Runs the command in the broker's error, and starts the broker again. */
  async adopt(): Promise<void> {
    await shell(/docker run .*/.exec(await this.refusal())![0]);
    await this.project.compose('up', '--detach');
  }

  async read(): Promise<string> {
    await this.broker.untilHealthy();
    return docker('exec', this.broker.name, 'kafka-lite-cluster', 'consume', 'orders', '--exit');
  }

  #write(tag: string, service: Service): void {
    const check = { test: healthcheck, interval: '1s', retries: 120 };
    const kafka = { image: tag, healthcheck: check, ...service, environment: { ...environment, ...service.environment } };
    writeFileSync(join(this.#folder, 'compose.yaml'), JSON.stringify({ services: { kafka }, volumes: { first: {} } }));
  }
}

const ofConfluent = ['/var/lib/kafka/data', '/etc/kafka/secrets'];

test.each<{ name: string; declared: string[]; path: string; service?: Service }>([
  { name: 'Confluent', declared: ofConfluent, path: '/var/lib/kafka/data' },
  {
    name: 'Confluent and a volume for the parent',
    declared: ofConfluent,
    path: '/var/lib/kafka/data',
    service: { volumes: ['first:/var/lib/kafka:nocopy'] },
  },
  { name: 'wurstmeister', declared: ['/kafka'], path: '/kafka/logs', service: { environment: { KAFKA_LOG_DIRS: '/kafka/logs' } } },
])(
  "the broker finds Apache Kafka's data in an anonymous volume, and serves it after `adopt`: $name",
  async ({ declared, path, service }) => {
    const stack = await Stack.create(declared, { [path]: 'kafka' }, service);

    await stack.up(service);

    expect(await stack.refusal()).toContain(`${path} contains the data of Apache Kafka`);
    await stack.adopt();
    expect(await stack.read()).toBe('kafka');
  },
);

test('the command in the error starts a stack without the data of Apache Kafka', async () => {
  const stack = await Stack.create(ofConfluent, { '/var/lib/kafka/data': 'kafka' });
  await stack.up();

  await stack.run(/`(docker compose .+?)`/.exec(await stack.refusal())![1]!.replace('SERVICE', 'kafka'));

  await stack.broker.untilHealthy();
  expect(await stack.broker.logs()).toContain('starts empty');
});

test('the commands of the guide keep data that was in no volume', async () => {
  const [commands] = codeBlocksOf('docs/migration.md').filter(
    ({ note }) => note === 'run by test/packaging/docker/change-of-image.test.ts',
  );
  const service = { environment: { KAFKA_LOG_DIRS: '/tmp/kraft-combined-logs' } };
  const stack = await Stack.create(ofConfluent, { '/tmp/kraft-combined-logs': 'kafka' }, service);

  await stack.run(commands!.code);
  await stack.up({ ...service, volumes: ['./kafka-data:/tmp/kraft-combined-logs'] });

  await stack.adopt();
  expect(await stack.read()).toBe('kafka');
  // Only root can delete the files of another user.
  await docker('exec', '--user=0', stack.broker.name, 'chmod', '-R', 'a+rwX', '/tmp/kraft-combined-logs');
  await docker('kill', stack.broker.name);
});

test.each([{ volumes: [] }, { volumes: ['first:/data'] }])(
  'the broker keeps its data from an image that declared only /data: %j',
  async (service) => {
    const stack = await Stack.create(['/data'], { '/data': 'own' }, service);

    await stack.up(service);

    expect(await stack.read()).toBe('own');
  },
);

test('the broker refuses to start over its data in a volume at /var/lib/kafka, and finds it with the lines in the error', async () => {
  const service = { volumes: ['first:/var/lib/kafka'] };
  const stack = await Stack.create(['/data'], { '/var/lib/kafka/data': 'own' }, service);
  await stack.up(service);

  const [, path, directory] = /Mount that volume at (\S+) instead, and set KAFKA_LOG_DIRS=(\S+)\./.exec(await stack.refusal())!;
  await stack.up({ volumes: [`first:${path}`], environment: { KAFKA_LOG_DIRS: directory! } });

  expect(await stack.read()).toBe('own');
});

test.each(['/data', '/var/lib/kafka/data', '/var/lib/kafka'])(
  'a new volume at %s keeps the records after `docker compose down`',
  async (path) => {
    const [stack, service] = [new Stack(), { volumes: [`first:${path}`] }];
    onTestFinished(() => stack.project.remove());
    await stack.up(service, '--wait');
    await docker('exec', stack.broker.name, 'sh', '-c', write('new'));
    expect(await stack.broker.logs()).not.toContain('starts empty');

    await stack.project.compose('down');
    await stack.up(service);

    expect(await stack.read()).toBe('new');
  },
);

test('with data in two places, the broker refuses to choose, and KAFKA_LOG_DIRS gives it either', async () => {
  const volumes = ['first:/data'];
  const stack = await Stack.create(ofConfluent, { '/data': 'own', '/var/lib/kafka/data': 'kafka' }, { volumes });

  await stack.up({ volumes });
  expect(await stack.refusal()).toMatch(/\/var\/lib\/kafka\/data and \/data each contain .* KAFKA_LOG_DIRS/);

  await stack.up({ volumes, environment: { KAFKA_LOG_DIRS: '/var/lib/kafka/data' } });
  await stack.adopt();
  expect(await stack.read()).toBe('kafka');

  await stack.up({ volumes, environment: { KAFKA_LOG_DIRS: '/data' } });
  expect(await stack.read()).toBe('own');
});
