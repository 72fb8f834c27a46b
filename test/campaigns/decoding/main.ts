import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import { buildRecordBatch } from '#protocol';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { freePorts } from '../../support/ports.ts';
import { measureSlowdown } from '../../support/slowdown.ts';
import { until } from '../../support/until.ts';
import { acls, listenerEnvironment } from '../fuzz/users.ts';
import type { Member, Waits } from './heartbeats.ts';
import { type Payload, payloads } from './payloads.ts';

const usage = `usage: npm run campaign decoding -- [--seconds 8] [--only REGEX]
Reads, decodes and produces expensive records on 60 connections to the controller, and measures how long the heartbeats of another user wait.
--only selects workloads by name, such as "avro-floats read".`;

const { values } = parseArgs({
  options: { seconds: { type: 'string', default: '8' }, only: { type: 'string', default: '' }, help: { type: 'boolean' } },
});
const durationMs = Number(values.seconds) * 1000;
if (values.help || !(durationMs > 0)) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}

const connections = 60;
/** A slower machine gets more, in proportion to the CPU time of a control before and after each workload. */
const maxCpuMs = 100;
const maxRecordsPerRequest = 1_000;
/** The broker may ask a client to retry. Any other error means that a workload does not measure what it should. */
const busyOutcomes = ['429', '503', 'NOT_ENOUGH_REPLICAS', 'REQUEST_TIMED_OUT'];

/** Sends one request. @returns `ok`, or the error */
type Operation = (client: KafkaClient) => Promise<string>;

await using cleanup = new AsyncDisposableStack();
const loginPorts = await freePorts(3);
const brokers: BrokerProcesses = await BrokerProcesses.prepare(3, {
  launch: (id) => ({ nodeArgs: [], env: listenerEnvironment(brokers.port(id), loginPorts[id - 1]!) }),
});
cleanup.use(brokers);
for (const id of brokers.ids) brokers.startBroker(id);
await brokers.waitUntilReady(brokers.ids, 120_000, ({ votes }) => votes);
const admin = cleanup.use(new KafkaClient(brokers.bootstrap, 120_000));
const clients = Array.from({ length: connections }, () => cleanup.use(new KafkaClient(brokers.bootstrap, 120_000)));
const target = await admin.controller();

async function ask<Body>(path: string, body?: unknown): Promise<Body> {
  const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  const response = await fetch(brokers.url(target, path), body === undefined ? {} : init);
  const text = await response.text();
  assert(response.ok, `${path}: ${response.status} ${text}`);
  return JSON.parse(text || 'null');
}

/** Discards the response, because parsing it would take the CPU from the brokers. */
async function send(path: string, body?: Buffer): Promise<string> {
  const options = body === undefined ? {} : { method: 'POST', headers: { 'content-type': 'application/json' } };
  const [response] = (await once(request(brokers.url(target, path), options).end(body), 'response')) as [IncomingMessage];
  await once(response.resume(), 'end');
  return response.statusCode === 200 ? 'ok' : String(response.statusCode);
}

/** Registers the schema, and writes one batch to a partition of the target. Checks that the broker can decode its records. */
async function prepare({ name, type, schema, bytes }: Payload): Promise<Record<string, Operation>> {
  const { id } = await ask<{ id: number }>(`/subjects/${name}-value/versions`, { schemaType: type, schema });
  assert.equal(await admin.createTopic(name, brokers.ids.length, { 'value.payload.validation': 'true' }), 'NONE');
  const findPartition = () => admin.partitionsOf(name).find(({ leader }) => leader === target)?.partition;
  await until(() => admin.refresh().then(() => findPartition() !== undefined));
  const partition = findPartition()!;
  const prefix = Buffer.alloc(type === 'PROTOBUF' ? 6 : 5);
  prefix.writeInt32BE(id, 1);
  const value = Buffer.concat([prefix, bytes]);
  const count = Math.max(1, Math.min(maxRecordsPerRequest, Math.floor(900_000 / value.length)));
  const batch = buildRecordBatch({ records: Array(count).fill({ value }), timestamp: Date.now() });
  const produce = async (client: KafkaClient) => {
    const { errorCode, errorMessage } = await client.produce(name, partition, batch);
    return errorCode === 'NONE' ? 'ok' : busyOutcomes.includes(errorCode) ? errorCode : `${errorCode}: ${errorMessage}`;
  };
  let outcome = '';
  await until(async () => (outcome = await produce(admin)) === 'ok', { details: () => outcome });
  const page = `/v1/topics/${name}/records?partition=${partition}`;
  const [record] = (await ask<{ records: { valueSchema?: object; valueError?: string }[] }>(`${page}&limit=1`)).records;
  assert(record?.valueSchema !== undefined, `${name} is not decoded: ${record?.valueError}`);
  const data = Array(Math.min(maxRecordsPerRequest, 2 * count)).fill({ base64: value.toString('base64') });
  const body = Buffer.from(JSON.stringify({ data }));
  return { read: () => send(page), decode: () => send(`/v1/topics/${name}/decode`, body), produce };
}

async function startMember(): Promise<() => Promise<Waits>> {
  await ask('/v1/acls', { acls });
  let number = 0;
  await until(async () => (await admin.coordinatorOf(`group-${++number}`)) === target);
  const address = { host: 'localhost', port: loginPorts[target - 1]! };
  const workerData: Member = { address, pid: brokers.pid(target), groupId: `group-${number}` };
  const worker = new Worker(new URL('heartbeats.ts', import.meta.url), { workerData });
  const failure = once(worker, 'exit').then(() => assert.fail('the group member has stopped'));
  failure.catch(() => {});
  cleanup.defer(async () => void (await worker.terminate()));
  return async () => {
    worker.postMessage('report');
    return (await Promise.race([once(worker, 'message'), failure]))[0];
  };
}

/** Repeats the operation on all connections, and waits for the last responses. @returns the number of each outcome */
async function runLoad(operation: Operation): Promise<Map<string, number>> {
  const outcomes = new Map<string, number>();
  const endTime = performance.now() + durationMs;
  const repeat = async (client: KafkaClient) => {
    while (performance.now() < endTime) {
      const outcome = await operation(client);
      outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
    }
  };
  await Promise.all(clients.map(repeat));
  return outcomes;
}

const takeWaits = await startMember();
const failures: string[] = [];
let epoch = await admin.controllerEpoch();
const printRow = (name: string, numbers: readonly (string | number)[], rest: string) =>
  console.log(`${name.padEnd(32)}${numbers.map((number) => String(number).padStart(12)).join('')}  ${rest}`);
printRow('workload', ['max CPU ms', 'limit', 'max wait ms', 'heartbeats', 'seconds'], 'responses');
for (const payload of payloads) {
  const selected = ['read', 'decode', 'produce'].filter((action) => new RegExp(values.only).test(`${payload.name} ${action}`));
  if (selected.length === 0) continue;
  const operations = await prepare(payload);
  for (const action of selected) {
    const name = `${payload.name} ${action}`;
    const slowdownBefore = measureSlowdown();
    await takeWaits();
    const startedAt = performance.now();
    const outcomes = await runLoad(operations[action]!);
    const waits = await takeWaits();
    const seconds = (performance.now() - startedAt) / 1000;
    const limitMs = Math.round(maxCpuMs * Math.max(slowdownBefore, measureSlowdown()));
    const numbers = [waits.maxCpuMs, limitMs, waits.maxElapsedMs, waits.heartbeats, seconds].map(Math.round);
    printRow(name, numbers, [...outcomes].map(([outcome, count]) => `${count} ${outcome}`).join(', '));
    if (waits.maxCpuMs > limitMs) failures.push(`${name}: a heartbeat waited for more than ${limitMs} ms of CPU time`);
    if (!outcomes.delete('ok')) failures.push(`${name}: no request succeeded`);
    for (const outcome of outcomes.keys()) if (!busyOutcomes.includes(outcome)) failures.push(`${name}: a request failed with ${outcome}`);
    const previousEpoch = epoch;
    if ((epoch = await admin.controllerEpoch()) !== previousEpoch) failures.push(`${name}: the metadata log had an election`);
  }
}
for (const failure of failures) console.error(failure);
if (failures.length > 0) process.exitCode = 1;
else console.log('no election, and no heartbeat waited for more CPU time than its limit');
