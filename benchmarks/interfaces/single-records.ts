import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { BrokerProcesses } from '../../test/support/broker-processes.ts';
import { type HttpLoad, runHttpLoad } from '../http-load.ts';
import { cpuUsPerOperation, createTopic, measureInTurns, recordValue, type Size, startBrokers } from './bench.ts';
import type { Round } from './results.ts';

const storedRecords = 10_000;

type Requests = Pick<HttpLoad, 'path' | 'body' | 'connections'>;

interface Server {
  readonly pid: number;
  readonly port: number;
}

/** The broker's CPU time for GET /consume in large batches, and in small ones. */
export async function measureBatchSizes(size: Size): Promise<Round[]> {
  await using brokers = await startBrokers();
  const prepare = async (recordsPerBatch: number) =>
    loadOn(serverOf(brokers), { ...(await prepareReads(brokers, recordsPerBatch)), connections: 4 }, size);
  return await measureInTurns(size, await prepare(5_000), await prepare(50));
}

/** The CPU time for POST /produce or GET /consume, in a broker and in a server that only parses the requests. */
export async function measureAgainstBareServer(route: 'produce' | 'consume', size: Size): Promise<Round[]> {
  await using brokers = await startBrokers();
  const requests = { ...(route === 'produce' ? await prepareWrites(brokers) : await prepareReads(brokers, 50)), connections: 64 };
  const bare = fork(join(import.meta.dirname, 'bare-http-server.ts'));
  try {
    const [port] = (await once(bare, 'message')) as [number];
    return await measureInTurns(size, loadOn(serverOf(brokers), requests, size), loadOn({ pid: bare.pid!, port }, requests, size));
  } finally {
    bare.kill();
  }
}

async function prepareWrites(brokers: BrokerProcesses): Promise<Omit<Requests, 'connections'>> {
  await createTopic(brokers, 'orders', { partitions: 1 });
  return { path: '/produce', body: JSON.stringify({ topic: 'orders', partition: 0, message: recordValue(0) }) };
}

/** Creates a topic. The requests read its offsets one after another. */
async function prepareReads(brokers: BrokerProcesses, recordsPerBatch: number): Promise<Omit<Requests, 'connections'>> {
  const topic = `batches-${recordsPerBatch}`;
  await createTopic(brokers, topic, { partitions: 1, batchesPerPartition: storedRecords / recordsPerBatch, recordsPerBatch });
  let reads = 0;
  return { path: () => `/consume?topic=${topic}&partition=0&offset=${reads++ % storedRecords}` };
}

function serverOf(brokers: BrokerProcesses): Server {
  return { pid: brokers.pid(1), port: brokers.port(1) };
}

/** Returns a function that runs the load once, and returns the server's CPU time per request. */
function loadOn({ pid, port }: Server, requests: Requests, { scale }: Size): () => Promise<number> {
  const check = (body: string) => {
    if (!body.includes('"offset":')) throw new Error(`expected an offset, but received: ${body}`);
  };
  const run = async () => (await runHttpLoad({ ...requests, port, seconds: 1.5 * scale, check })).latencies.length;
  return () => cpuUsPerOperation(pid, run);
}
