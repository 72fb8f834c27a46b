import { createHistogram } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import type { Address } from '#platform';
import { type Api, encodeRequest, type RequestInput } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { readProcessUsage } from '../usage.ts';
import { LoadConnection } from './connection.ts';

/** Totals of all connections. An operation is a request, unless the load says otherwise. */
export interface Totals {
  operations: number;
  /** Bytes of record batches. */
  bytes: number;
}

/** The requests of one connection. A session keeps its offsets and sequence numbers from one run to the next. */
export interface Session {
  readonly address: Address;
  /** Turns on TLS. */
  readonly ca?: string;
  readonly inFlight: number;
  /** Time between requests. By default, each response is followed by the next request at once. */
  readonly intervalMs?: number;
  /** Returns the next request. Its bytes stay unchanged until its response arrives. */
  next(): Buffer;
  /** Adds a response to the totals. @throws if it contains an error code */
  check(frame: Buffer, totals: Totals): void;
}

export type LoadResult = {
  /** Operations per second. */
  readonly rate: number;
  readonly mbPerSecond: number;
  /** CPU time of the measured processes per operation, in µs. */
  readonly cpuUs: number;
  /** CPU time of the generator per operation, in µs. */
  readonly generatorCpuUs: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
};

/** The start of a run does not count, because all connections send their first request at the same time. */
const rampUpMs = 150;
const drainTimeoutMs = 30_000;

/** Encodes a request once, so that it can be sent many times. */
export function prepareRequest<A extends Api>(api: A, version: number, request: RequestInput<A>): Buffer {
  return Buffer.concat(encodeRequest(api, version, { correlationId: 1, clientId: 'load' }, request));
}

const greeting = prepareRequest(apiVersions, 0, {});

async function connectToBroker({ address, ca }: Session): Promise<LoadConnection> {
  const connection = await LoadConnection.open(address, ca);
  // Wait until the broker has accepted the connection, because 1,000 connections would overflow its backlog.
  await connection.exchange(greeting);
  return connection;
}

/**
 * Sends the requests of all sessions for `seconds`, and waits for the outstanding responses.
 * @param pids the processes whose CPU time counts
 * @throws if a response contains an error code, or a connection fails
 */
export async function runLoad(
  sessions: readonly Session[],
  pids: readonly number[],
  seconds: number,
  connect = connectToBroker,
): Promise<LoadResult> {
  const connections: LoadConnection[] = [];
  const run: Run = { totals: { operations: 0, bytes: 0 }, latencies: createHistogram(), isOver: false };
  const finished = new AbortController();
  try {
    for (const session of sessions) connections.push(await connect(session));
    const drained = Promise.all(sessions.map((session, index) => drive(session, connections[index]!, run)));
    const wait = (ms: number) => Promise.race([drained, pause(ms, undefined, finished)]);
    await wait(rampUpMs);
    const result = await measure(run, pids, () => wait(seconds * 1000));
    run.isOver = true;
    if ((await wait(drainTimeoutMs)) === undefined) throw new Error(`a request got no response within ${drainTimeoutMs} ms`);
    return result;
  } finally {
    run.isOver = true;
    finished.abort();
    for (const connection of connections) connection.close();
  }
}

interface Run {
  readonly totals: Totals;
  /** In µs. */
  readonly latencies: ReturnType<typeof createHistogram>;
  isOver: boolean;
}

async function measure({ totals, latencies }: Run, pids: readonly number[], wait: () => Promise<unknown>): Promise<LoadResult> {
  totals.operations = totals.bytes = 0;
  latencies.reset();
  const [started, cpuBefore, ownBefore] = [performance.now(), readProcessUsage(pids).cpuSeconds, process.cpuUsage()];
  await wait();
  const elapsedSeconds = (performance.now() - started) / 1000;
  const own = process.cpuUsage(ownBefore);
  return {
    rate: totals.operations / elapsedSeconds,
    mbPerSecond: totals.bytes / 1e6 / elapsedSeconds,
    cpuUs: ((readProcessUsage(pids).cpuSeconds - cpuBefore) * 1e6) / Math.max(1, totals.operations),
    generatorCpuUs: (own.user + own.system) / Math.max(1, totals.operations),
    p50Ms: latencies.percentile(50) / 1000,
    p99Ms: latencies.percentile(99) / 1000,
  };
}

/** Keeps the requests of one session in flight. Resolves after the last response of the run. */
function drive(session: Session, connection: LoadConnection, run: Run): Promise<void> {
  const { inFlight, intervalMs } = session;
  const sentAt = new Float64Array(inFlight);
  const started = performance.now();
  let [sent, received] = [0, 0];
  return new Promise((resolve, reject) => {
    const send = () => {
      if (run.isOver) {
        if (received === sent) resolve();
        return;
      }
      const request = session.next();
      sentAt[sent++ % inFlight] = performance.now();
      connection.send(request);
    };
    connection.onFailure = reject;
    connection.onFrame = (frame) => {
      const now = performance.now();
      run.latencies.record(Math.ceil((now - sentAt[received++ % inFlight]!) * 1000) || 1);
      session.check(frame, run.totals);
      if (intervalMs === undefined) send();
      else setTimeout(send, Math.max(0, started + sent * intervalMs - now));
    };
    for (let slot = 0; slot < inFlight; slot++) send();
  });
}
