/**
 * Four schema registry clients register, evolve, produce and consume in each format, on topics with payload validation. In each of three
 * rounds, a broker is killed while they register the next version. Usage: `npm run campaign registry-clients`.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';
import { BrokerProcesses } from '../../../support/broker-processes.ts';
import { thirdParty } from '../installed.ts';
import { goProgram, nodeProgram, type Program, pythonProgram } from '../programs.ts';
import type { Compile, Format, Read, Response, Values, Write } from './commands.ts';
import { schemasOf, valueFor } from './schemas.ts';

const recordsPerVersion = 20;
const commandTimeoutMs = 90_000;

interface Topic {
  readonly name: string;
  readonly writer: Client;
  readonly format: Format;
  readonly usesHeader: boolean;
  /** The acknowledged records. */
  readonly values: Values;
  /** Each version, as the registry returned it first. */
  readonly versions: { id: number; guid: string }[];
  lastWrite?: Write;
}

class Client implements Disposable {
  readonly name: string;
  readonly #child;
  readonly #lines;
  retries = 0;

  constructor(program: Program | undefined, bootstrap: string) {
    if (program === undefined || thirdParty.registryClients === undefined) throw new Error('a client is missing: run npm run test:install');
    this.name = program.client;
    // kafkajs sets timers with negative delays.
    const env = { ...process.env, NODE_OPTIONS: '--disable-warning=TimeoutNegativeWarning' };
    this.#child = spawn(program.command, [...program.before, bootstrap], { env, stdio: ['pipe', 'pipe', 'inherit'] });
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  /** Like an application, it tries the next URL if a broker is dead. It never repeats what the registry or a broker has rejected. */
  async send(command: Write | Read | Compile): Promise<Response> {
    const timeout = setTimeout(() => this.#child.kill('SIGKILL'), commandTimeoutMs);
    try {
      for (let lastError = ''; ; this.retries++) {
        this.#child.stdin.write(`${JSON.stringify(command)}\n`);
        const { done, value } = await this.#lines.next();
        if (done) throw new Error(`${this.name} exited or timed out in ${JSON.stringify(command).slice(0, 300)}\n${lastError}`);
        const response = JSON.parse(value) as Response;
        lastError = response.error ?? '';
        if (command.command === 'compile' || !isTransient(response)) return response;
        command = { ...command, urls: [...command.urls.slice(1), command.urls[0]!] };
        await sleep(100);
      }
    } finally {
      clearTimeout(timeout);
    }
  }

  async run(command: Write | Read | Compile): Promise<unknown> {
    const { result, error } = await this.send(command);
    if (error !== undefined) throw new Error(`${this.name} failed in ${JSON.stringify(command).slice(0, 300)}\n${error}`);
    return result;
  }

  [Symbol.dispose](): void {
    this.#child.kill('SIGKILL');
  }
}

/** If localhost has two addresses, a refused connection has no message. kafkajs's registry client then reports a bare status 400. */
function isTransient({ error = '', status }: Response): boolean {
  return (
    (status ?? 0) >= 500 ||
    /ECONNREFUSED|ECONNRESET|socket hang up|connection (refused|reset|error)|status 400(: )?$|KafkaJS\w*(Retries|Connection)/im.test(error)
  );
}

await using cleanup = new AsyncDisposableStack();
const brokers = cleanup.use(await BrokerProcesses.start(3, { args: ['--config', 'group.initial.rebalance.delay.ms=0'] }));
const start = (program: Program | undefined) => cleanup.use(new Client(program, brokers.bootstrap));
const franz = start(goProgram('franz', 'franzRegistry'));
const kafkajsClient = start(nodeProgram('kafkajs', 'kafkajs-registry.ts'));
const confluentClients = [
  start(nodeProgram('confluent', 'confluent-registry.ts')),
  start(pythonProgram('python', 'confluent_registry.py')),
];
const clients = [franz, kafkajsClient, ...confluentClients];
const topics = clients.flatMap((writer) =>
  (['AVRO', 'JSON', 'PROTOBUF'] as const).flatMap((format) =>
    (writer === kafkajsClient ? [false] : [false, true]).map((usesHeader): Topic => {
      const name = `${writer.name}-${format.toLowerCase()}${usesHeader ? '-header' : ''}`;
      return { name, writer, format, usesHeader, values: {}, versions: [] };
    }),
  ),
);
const topicsOf = (client: Client) => topics.filter(({ writer }) => writer === client);

/** The URLs of all brokers, starting with one of them. */
function urlsFrom(id: number): string[] {
  return [0, 1, 2].map((offset) => brokers.url(((id - 1 + offset) % 3) + 1));
}

async function get<Body>(url: string): Promise<Body> {
  const response = await fetch(url);
  const text = await response.text();
  assert.equal(response.status, 200, `${url}: ${text}`);
  return JSON.parse(text) as Body;
}

function report(text: string): void {
  console.log(`${(performance.now() / 1000).toFixed(1).padStart(5)} s  ${text}`);
}

async function createTopics(): Promise<void> {
  const admin = new kafkajs.Kafka({ brokers: brokers.bootstrap.split(','), logLevel: kafkajs.logLevel.ERROR }).admin();
  await admin.connect();
  const configEntries = [{ name: 'value.payload.validation', value: 'true' }];
  await admin.createTopics({
    timeout: 60_000,
    topics: topics.map(({ name }) => ({ topic: name, numPartitions: 3, replicationFactor: 3, configEntries })),
  });
  await admin.disconnect();
}

/** Creates the command for each topic. The first URL is that of `broker`. */
async function prepareWrites(version: number, broker: number, isBroken = false): Promise<Map<Topic, Write>> {
  const writes = new Map<Topic, Write>();
  for (const topic of topics) {
    const { name, format, usesHeader } = topic;
    const schemas = schemasOf(name, format, version, isBroken);
    const descriptors = format === 'PROTOBUF' ? ((await franz.run({ command: 'compile', ...schemas })) as string) : undefined;
    const keys = Array.from({ length: recordsPerVersion }, (_, index) => `${version}-${index}`);
    const values = Object.fromEntries(keys.map((key) => [key, valueFor(isBroken ? 1 : key, version)]));
    writes.set(topic, { command: 'write', urls: urlsFrom(broker), topic: name, format, usesHeader, ...schemas, descriptors, values });
  }
  return writes;
}

function checkValues(reader: string, topic: Topic, values: Values): void {
  assert.deepEqual(Object.keys(values).sort(), Object.keys(topic.values).sort(), `${reader} reads other keys from ${topic.name}`);
  // Some decoders add the default values of other fields.
  for (const [key, value] of Object.entries(topic.values))
    assert.partialDeepStrictEqual(values[key], value, `${reader} reads ${JSON.stringify(values[key])} from ${topic.name}`);
}

async function checkRead(client: Client, read: readonly Topic[], broker: number): Promise<void> {
  const formats = Object.fromEntries(read.map(({ name, format }) => [name, format]));
  const messages = Object.fromEntries(read.map(({ name, lastWrite }) => [name, lastWrite!]));
  const count = Object.keys(read[0]!.values).length;
  const values = (await client.run({ command: 'read', urls: urlsFrom(broker), formats, messages, count })) as Record<string, Values>;
  for (const topic of read) checkValues(client.name, topic, values[topic.name]!);
}

/** Kills the broker when all clients are at work: each has finished at least one topic, and waits for the kill before its last one. */
async function runRound(version: number, victim: number): Promise<void> {
  const writes = await prepareWrites(version, victim);
  const brokenWrites = await prepareWrites(version, victim, true);
  const write = async (topic: Topic) => {
    await topic.writer.run(writes.get(topic)!);
    topic.lastWrite = writes.get(topic)!;
    Object.assign(topic.values, topic.lastWrite.values);
  };
  await Promise.all(clients.map((client) => write(topicsOf(client)[0]!)));
  const killed = sleep(20).then(() => brokers.kill(victim));
  await Promise.all(
    clients.map(async (client) => {
      const own = topicsOf(client);
      for (const topic of own.slice(1, -1)) await write(topic);
      await killed;
      await write(own.at(-1)!);
      for (const topic of own) {
        const { status, error } = await client.send(brokenWrites.get(topic)!);
        assert.equal(status, 409, `the incompatible schema of ${topic.name}: ${error}`);
        assert.match(error!, /\bid\b/);
      }
      await checkRead(client, own, victim);
    }),
  );
  for (const { name, versions } of topics) versions.push(await get(`${urlsFrom(victim)[1]}/subjects/${name}-value/versions/${version}`));
  report(`version ${version}: registered, produced and consumed while broker ${victim} was killed; incompatible changes were refused`);
  brokers.startBroker(victim);
  await brokers.waitUntilReady();
}

/** Checks that the broker has the same schemas as before, and that each record has the id of its version and is decoded correctly. */
async function checkBroker(id: number): Promise<void> {
  for (const topic of topics) {
    const subject = brokers.url(id, `/subjects/${topic.name}-value/versions`);
    assert.deepEqual(await get(subject), [1, 2, 3], subject);
    for (const [index, version] of topic.versions.entries()) assert.deepEqual(await get(`${subject}/${index + 1}`), version);
    const { records } = await get<{ records: { key: string; value: Values[string]; valueSchema?: { id?: number; guid?: string } }[] }>(
      brokers.url(id, `/v1/topics/${topic.name}/records?from=earliest&limit=1000`),
    );
    checkValues(`broker ${id}`, topic, Object.fromEntries(records.map(({ key, value }) => [key, value])));
    const name = topic.usesHeader ? 'guid' : 'id';
    for (const { key, valueSchema } of records)
      assert.equal(valueSchema?.[name], topic.versions[Number.parseInt(key, 10) - 1]![name], `the schema of ${key} in ${topic.name}`);
  }
}

/** Shows that the topics do validate: the record has the id of a schema, but no valid payload. */
async function checkRejection(): Promise<void> {
  const kafka = new kafkajs.Kafka({ brokers: brokers.bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
  await producer.connect();
  cleanup.defer(() => producer.disconnect());
  for (const { name, versions } of topics) {
    const value = Buffer.from([0, 0, 0, 0, 0, 0xff]);
    value.writeInt32BE(versions[0]!.id, 1);
    await assert.rejects(producer.send({ topic: name, messages: [{ value }] }), { type: 'INVALID_RECORD' });
  }
}

/** Confluent's serializers produce with `auto.register.schemas=false`, also to the topics whose schemas another client has registered. */
async function checkLookups(): Promise<void> {
  const listVersions = () => get<unknown[]>(brokers.url(1, '/schemas?deleted=true'));
  const writes = await prepareWrites(2, 1);
  const before = await listVersions();
  for (const client of confluentClients)
    for (const topic of topics) {
      // The key starts with the version whose id the record must have.
      const key = `2-${client.name}`;
      const write = writes.get(topic)!;
      const values = { [key]: valueFor(key, 2) };
      await client.run({ ...write, values, onlyLooksUp: true });
      Object.assign(topic.values, values);
    }
  assert.deepEqual(await listVersions(), before, 'a serializer has added a version');
  await checkBroker(1);
  report(`Confluent's serializers have produced to ${topics.length} topics with auto.register.schemas=false, and added no version`);
}

await createTopics();
report(`created ${topics.length} topics`);
for (const id of brokers.ids) await runRound(id, id);

// @kafkajs/confluent-schema-registry cannot read headers, and the others cannot read its Protobuf records, which lack the message index.
const canRead = (reader: Client, { writer, format, usesHeader }: Topic) =>
  reader === kafkajsClient ? !usesHeader : writer !== kafkajsClient || format !== 'PROTOBUF';
await Promise.all(
  clients.map((client) =>
    checkRead(
      client,
      topics.filter((topic) => canRead(client, topic)),
      3,
    ),
  ),
);
report('each client has read the records of the others');

await Promise.all(brokers.ids.map(checkBroker));
await checkRejection();
const ids = topics.flatMap(({ versions }) => versions.map(({ id }) => id));
assert.equal(new Set(ids).size, ids.length, 'two schemas have the same id');
const records = topics.reduce((sum, { values }) => sum + Object.keys(values).length, 0);
const retries = clients.map(({ name, retries }) => `${name} ${retries}`).join(', ');
report(`all brokers have the same ${ids.length} ids and all ${records} records, and reject invalid ones (retries: ${retries})`);
await checkLookups();
