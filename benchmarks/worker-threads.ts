/**
 * Measures whether a worker thread could take work from the event loop. Each task processes one record batch, either on the event loop or in
 * a worker. The batches are in shared memory, so that they are not copied. This is the best case for a worker.
 */
import { createCipheriv, randomBytes } from 'node:crypto';
import { parseArgs } from 'node:util';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { finishSteps, NodeClock, type Steps } from '#platform';
import { buildRecordBatch, crc32c, loadCrc32c } from '#protocol';
import { defaultLogConfig } from '#storage';
import { MemoryBudget } from '#transport';
import { BatchValidator } from '../src/broker/produce/batch-validator.ts';
import { jsonRecord } from './json-record.ts';

/** A producer has at most five requests in flight. */
const maxInFlight = 5;
const [key, nonce] = [randomBytes(16), randomBytes(12)];
const validator = new BatchValidator(new NodeClock(), new MemoryBudget(0).decompression);

const tasks = {
  checksum: { codec: 'none', run: (batch: Buffer) => crc32c(batch) },
  'AES-GCM, as in TLS': { codec: 'none', run: (batch: Buffer) => createCipheriv('aes-128-gcm', key, nonce).update(batch) },
  'validate lz4': { codec: 'lz4', run: validate },
  'validate gzip': { codec: 'gzip', run: validate },
} as const;
type TaskName = keyof typeof tasks;

// A broker loads the native code after its start, too.
loadCrc32c();
if (isMainThread) {
  const { values } = parseArgs({ options: { seconds: { type: 'string', default: '2' } } });
  console.log('CPU time per batch with 16 kB of records, in microseconds');
  for (const name of Object.keys(tasks) as TaskName[]) await compare(name, Number(values.seconds));
} else {
  const { name, memory } = workerData as { name: TaskName; memory: SharedArrayBuffer };
  const batch = Buffer.from(memory);
  parentPort!.on('message', () => {
    tasks[name].run(batch);
    parentPort!.postMessage(0);
  });
}

function validate(batch: Buffer): void {
  finishSteps(validator.validate(batch, defaultLogConfig, { apiVersion: 13 }) as Steps<Buffer>);
}

async function compare(name: TaskName, seconds: number): Promise<void> {
  const records = Array.from({ length: 16 }, (_, index) => ({ value: jsonRecord(index, 1000) }));
  const batch = buildRecordBatch({ compression: tasks[name].codec, timestamp: Date.now(), records });
  const memory = new SharedArrayBuffer(batch.length);
  batch.copy(Buffer.from(memory));
  const worker = new Worker(import.meta.filename, { workerData: { name, memory } });
  const inWorker = await measure(seconds, (end) => runInWorker(worker, end));
  await worker.terminate();
  const inline = await measure(seconds, async (end) => {
    let count = 0;
    for (; performance.now() < end; count++) tasks[name].run(batch);
    return count;
  });
  console.log(
    `${name}: ${inline.total} without a worker; with one, ${inWorker.eventLoop} on the event loop and ${inWorker.total} in total`,
  );
}

/** Keeps the worker busy until `end`. @returns the number of completed tasks */
async function runInWorker(worker: Worker, end: number): Promise<number> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let [sent, completed] = [0, 0];
  const send = () => {
    sent++;
    worker.postMessage(0);
  };
  worker.on('message', () => {
    completed++;
    if (performance.now() < end) send();
    else if (completed === sent) resolve();
  });
  for (let index = 0; index < maxInFlight; index++) send();
  await promise;
  worker.removeAllListeners('message');
  return completed;
}

/** Warms up, then measures the CPU time per task in microseconds. @param run runs tasks until `end`, and returns their number */
async function measure(seconds: number, run: (end: number) => Promise<number>): Promise<{ eventLoop: string; total: string }> {
  await run(performance.now() + seconds * 1000);
  const [thread, all] = [process.threadCpuUsage(), process.cpuUsage()];
  const count = await run(performance.now() + seconds * 1000);
  const perTask = ({ user, system }: NodeJS.CpuUsage) => ((user + system) / count).toFixed(1);
  return { eventLoop: perTask(process.threadCpuUsage(thread)), total: perTask(process.cpuUsage(all)) };
}
