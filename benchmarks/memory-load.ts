/** The load generator of benchmarks/memory.ts. It runs in its own thread, so that it does not delay the small client. */
import { randomFillSync } from 'node:crypto';
import { connect } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import { buildRecordBatch, encodeRequest } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { fetch as fetchApi } from '#protocol/apis/fetch.ts';
import { KafkaClient } from '../test/support/kafka-client.ts';

export interface MemoryLoad {
  readonly port: number;
  readonly producers: number;
  readonly batchBytes: number;
  readonly unreadConnections: number;
}

const { port, producers, batchBytes, unreadConnections } = workerData as MemoryLoad;
const partitions = 4;
const fetchVersion = 11;

const value = Buffer.alloc(batchBytes);
randomFillSync(value);
const batch = buildRecordBatch({ records: [{ value }], timestamp: Date.now() });

/** Number of producers whose first batch was acknowledged. */
let activeProducers = 0;

await Promise.all([
  ...Array.from({ length: producers }, (_, id) => produceForever(id % partitions)),
  ...Array.from({ length: unreadConnections }, (_, id) => fetchWithoutReading(id % partitions)),
  scrapeForever(),
]);

/** Produces large batches one after another, on its own connection. */
async function produceForever(partition: number): Promise<void> {
  const client = new KafkaClient(`localhost:${port}`, 120_000);
  while (
    !(await client.refresh().then(
      () => true,
      () => false,
    ))
  )
    await pause(100);
  for (let isActive = false; ;) {
    const stored = await client.produce('large', partition, batch).catch(() => undefined);
    if (stored === undefined) await pause(100);
    else if (!isActive) {
      isActive = true;
      activeProducers++;
      if (activeProducers === producers) parentPort!.postMessage('all producers are active');
    }
  }
}

/** Sends Fetch requests, but never reads a response. Reconnects when the broker closes the connection. */
async function fetchWithoutReading(partition: number): Promise<void> {
  const version = encodeRequest(apiVersions, 0, { correlationId: 0, clientId: 'unread' }, {});
  const request = encodeRequest(
    fetchApi,
    fetchVersion,
    { correlationId: 1, clientId: 'unread' },
    {
      maxWaitMs: 500,
      minBytes: 1,
      maxBytes: 50_000_000,
      sessionEpoch: -1,
      topics: [{ topic: 'large', partitions: [{ partition, fetchOffset: 0n, partitionMaxBytes: 50_000_000 }] }],
      forgottenTopicsData: [],
    },
  );
  for (;;) {
    const socket = connect(port, '127.0.0.1').pause();
    socket.on('error', () => {});
    for (const buffers of [version, ...Array.from({ length: 20 }, () => request)]) for (const buffer of buffers) socket.write(buffer);
    // A paused socket does not detect that the broker has closed the connection. A write detects it.
    while (!socket.destroyed) {
      await pause(5000);
      for (const buffer of request) socket.write(buffer);
    }
  }
}

async function scrapeForever(): Promise<void> {
  for (;;) {
    await fetch(`http://localhost:${port}/metrics`).then(
      (response) => response.text(),
      () => {},
    );
    await pause(1000);
  }
}
