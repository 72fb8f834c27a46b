import { connect, type Socket } from 'node:net';
import { decodeResponse, encodeRequest } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { apiNamed, encodeFuzzRequest } from './encode-request.ts';
import type { KnownValues } from './known-values.ts';
import type { FuzzRequest, KafkaRequest } from './request.ts';

/** The result of a request. */
export interface Outcome {
  /** A Kafka error name, an HTTP status, or the reason why there is no response, such as `timeout`. */
  readonly name: string;
  /** Describes a broker bug; undefined if the broker may react like this. */
  readonly failure?: string;
}

/**
 * Timeout for a response. If a request claims to be longer than it is, the broker waits up to 60 s for the rest, or for free memory, before
 * it closes the connection.
 */
const responseTimeoutMs = 90_000;
/** Timeout for requests that the broker may hold, for example until there are records or until other members join a group. */
const waitingRequestMs = 1_000;
const unreadMs = 300;
const maxPipelinedCopies = 500;
const maxPipelinedBytes = 4_000_000;
const maxHeldConnections = 40;
const pieces = 200;
/** Fields that set how long the broker may wait. A hostile value can be several weeks. */
const waitFields = /"(timeoutMs|maxWaitMs|rebalanceTimeoutMs|requestData)":/;
const waitingApis = new Set(['SyncGroup']);

/** The first request of every client. Brokers accept large requests only after a valid one. */
const firstRequest = Buffer.concat(
  encodeRequest(apiVersions, 3, { correlationId: 0, clientId: 'fuzz' }, { clientSoftwareName: 'fuzz', clientSoftwareVersion: '1' }),
);

/** Sends requests, each on a new connection. Keeps connections with unfinished requests open, until there are too many. */
export class RequestSender {
  readonly #known: KnownValues;
  readonly #held: Socket[] = [];

  constructor(known: KnownValues) {
    this.#known = known;
  }

  close(): void {
    for (const socket of this.#held.splice(0)) socket.destroy();
  }

  async send(request: FuzzRequest, port: number): Promise<Outcome> {
    const bytes = encodeFuzzRequest(request, this.#known);
    const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true });
    socket.on('error', () => {}); // A reset connection counts as closed.
    if ('api' in request) socket.write(firstRequest);
    if (request.delivery === 'unfinished') {
      socket.write(bytes.subarray(0, -1 - (request.number % Math.ceil(bytes.length / 2))));
      this.#held.push(socket);
      if (this.#held.length > maxHeldConnections) this.#held.shift()!.destroy();
      return { name: 'unfinished' };
    }
    try {
      if (request.delivery === 'pipelined') {
        const copies = Math.max(2, Math.min(maxPipelinedCopies, Math.floor(maxPipelinedBytes / bytes.length)));
        for (let i = 0; i < copies; i++) socket.write(bytes);
        await new Promise((resolve) => setTimeout(resolve, unreadMs));
        return { name: 'not read' };
      }
      if (request.delivery === 'whole') socket.write(bytes);
      else await writeInPieces(socket, bytes);
      return await this.#receive(request, socket);
    } finally {
      socket.destroy();
    }
  }

  async #receive(request: FuzzRequest, socket: Socket): Promise<Outcome> {
    const isKafka = 'api' in request;
    const isIntact = request.changes.length === 0 && (isKafka || request.headers.length === 0);
    // If the request has a wrong length, the broker may wait for more bytes. Half-close the connection to signal the end.
    if (!isIntact) socket.end();
    const mayWait = isKafka && (waitingApis.has(request.api) || waitFields.test(JSON.stringify(request.body)));
    const response = await readResponse(socket, isKafka, mayWait ? waitingRequestMs : responseTimeoutMs);
    if (response === 'closed') return { name: 'closed' };
    if (response === 'timeout')
      return mayWait ? { name: 'waits' } : { name: 'timeout', failure: `no response within ${responseTimeoutMs / 1000} s` };
    if (!isKafka) return httpOutcome(response);
    return isIntact ? this.#kafkaOutcome(request, response) : { name: 'response' };
  }

  #kafkaOutcome(request: KafkaRequest, frame: Buffer): Outcome {
    const errors = new Set<string>();
    try {
      this.#known.learn(decodeResponse(apiNamed(request.api), request.version, frame).response, errors);
    } catch (error) {
      return { name: 'malformed response', failure: `malformed response: ${error}` };
    }
    // Like Apache Kafka, the broker returns UNKNOWN_SERVER_ERROR for records that it cannot decompress.
    if (errors.has('UNKNOWN_SERVER_ERROR') && request.api !== 'Produce')
      return { name: 'UNKNOWN_SERVER_ERROR', failure: `${request.api} returned UNKNOWN_SERVER_ERROR` };
    return { name: [...errors][0] ?? 'NONE' };
  }
}

function httpOutcome(response: Buffer): Outcome {
  const status = /^HTTP\/1\.1 (\d+)/.exec(response.toString('latin1', 0, 20))?.[1];
  if (status === undefined)
    return { name: 'malformed response', failure: `malformed HTTP response: ${response.toString('latin1', 0, 100)}` };
  return { name: status, ...(status === '500' ? { failure: `HTTP status 500: ${response.toString('utf8').split('\r\n\r\n')[1]}` } : {}) };
}

async function writeInPieces(socket: Socket, bytes: Buffer): Promise<void> {
  socket.setNoDelay(true);
  const size = Math.ceil(bytes.length / pieces);
  for (let at = 0; at < bytes.length; at += size) {
    socket.write(bytes.subarray(at, at + size));
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/**
 * Reads a response. For Kafka, returns the second frame without its length prefix, because the first frame is the ApiVersions response. For
 * HTTP, returns the first bytes.
 */
function readResponse(socket: Socket, isKafka: boolean, timeoutMs: number): Promise<Buffer | 'closed' | 'timeout'> {
  // The broker may have reset the connection while the request was being sent. Then there are no more events.
  if (socket.closed) return Promise.resolve('closed');
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    let received = 0;
    /** Bytes to receive before the next step: 4 for the length prefix, then the whole frame. */
    let needed = 4;
    let isFirst = true;
    const timer = setTimeout(() => resolve('timeout'), timeoutMs);
    const end = (result: Buffer | 'closed') => {
      clearTimeout(timer);
      resolve(result);
    };
    socket.on('data', (chunk) => {
      if (!isKafka) return end(chunk);
      chunks.push(chunk);
      received += chunk.length;
      while (received >= needed) {
        const bytes = Buffer.concat(chunks);
        const size = 4 + bytes.readInt32BE(0);
        needed = size;
        if (received < size) break;
        if (!isFirst) return end(bytes.subarray(4, size));
        isFirst = false;
        chunks.splice(0, chunks.length, bytes.subarray(size));
        received -= size;
        needed = 4;
      }
    });
    socket.on('end', () => end('closed'));
    socket.on('close', () => end('closed'));
  });
}
