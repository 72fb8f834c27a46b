import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls, createSecureContext } from 'node:tls';
import { decodeResponse, encodeRequest } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { apiNamed, encodeFuzzRequest, numberNames } from './encode-request.ts';
import type { KnownValues } from './known-values.ts';
import { type FuzzRequest, type HttpRequest, type KafkaRequest, nameOf } from './request.ts';
import { loginRequestsOf } from './users.ts';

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
const parallelCopies = 6;
const pieces = 200;
const seriesLength = 300;
const maxSeriesBytes = 10_000_000;
const silentConnections = 250;
const strangerAddresses = 4;
/** A crowd has this many connections, and fewer if its request is large. Without a login it has more: only their number is limited. */
const crowd = { unauthenticated: 400, users: 60, maxBytes: 100_000_000, bytesOfConnection: 200_000, durationMs: 2_000 };
/** Loading the trusted certificates for each connection would take milliseconds. */
const secureContext = createSecureContext({ ca: [] });
/** A request is starved if the same broker responds to this many small requests, one per interval, while it waits. */
const starvedAfterResponses = 30;
const starvedIntervalMs = 100;
/** The fuzzer reads on after this many bytes of an HTTP response, but does not keep them. */
const maxKeptBytes = 100_000;
/** Fields that set how long the broker may wait. A hostile value can be several weeks. */
const waitFields = /"(timeoutMs|maxWaitMs|rebalanceTimeoutMs|requestData)":/;
const waitingApis = new Set(['SyncGroup']);
/** Parameters with which an HTTP response may wait for records. */
const waitParameters = ['wait', 'live'];
/** Headers that can make the server expect more bytes than the fuzzer sends. */
const framingHeaders = ['content-length', 'transfer-encoding'];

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

  /** @param isAwaited true to wait for the response even if the request has fields that let the broker hold it */
  async send(request: FuzzRequest, port: number, isAwaited = false): Promise<Outcome> {
    const bytes = encodeFuzzRequest(request, this.#known);
    if (request.delivery === 'silent') return await this.#sendSilently(request, bytes, port);
    if (request.delivery.endsWith('crowd')) return await sendAsCrowd(request, bytes, port);
    const copies = request.delivery === 'parallel' ? parallelCopies : 1;
    const outcomes = await Promise.all(Array.from({ length: copies }, () => this.#sendBytes(request, bytes, port, isAwaited)));
    return outcomes.find(({ failure }) => failure !== undefined) ?? outcomes[0]!;
  }

  async #sendBytes(request: FuzzRequest, bytes: Buffer, port: number, isAwaited: boolean): Promise<Outcome> {
    const socket = await open(request, port);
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
        await sleep(unreadMs);
        return { name: 'not read' };
      }
      const count = request.delivery === 'series' ? Math.min(seriesLength, Math.ceil(maxSeriesBytes / bytes.length)) : 1;
      if (request.delivery === 'in small pieces') await writeInPieces(socket, bytes);
      else for (let i = 0; i < count; i++) socket.write(count === 1 ? bytes : numberNames(bytes, request.number * count + i));
      return await this.#receive(request, socket, count, isAwaited);
    } finally {
      socket.destroy();
    }
  }

  /** Opens many connections that send the start of a request. A large request of a user who has logged in must not wait for them. */
  async #sendSilently(request: FuzzRequest, bytes: Buffer, port: number): Promise<Outcome> {
    this.close();
    const sockets = await Promise.all(Array.from({ length: silentConnections }, (_, index) => open(request, port, index)));
    for (const socket of sockets) socket.write(bytes.subarray(0, request.number % 2 === 0 ? 1_000 : -1));
    await sleep(unreadMs);
    const describeGroups = (count: number) => {
      const body = { groups: [{ $: 'repeat', of: 'x'.repeat(200), count, isNumbered: false }], includeAuthorizedOperations: false };
      return this.send({ ...request, user: 'nobody', delivery: 'whole', api: 'DescribeGroups', version: 5, body }, port);
    };
    let isWaiting = true;
    const large = describeGroups(3_000).then(() => (isWaiting = false));
    for (let left = starvedAfterResponses; left > 0 && isWaiting; left--) await describeGroups(1).then(() => sleep(starvedIntervalMs));
    const failure = isWaiting && { failure: 'a request of 600 KB had to wait for connections that never logged in' };
    for (const socket of sockets) socket.destroy();
    await large;
    return { name: 'silent', ...failure };
  }

  async #receive(request: FuzzRequest, socket: Socket, count: number, isAwaited: boolean): Promise<Outcome> {
    const isKafka = 'api' in request;
    const isIntact = request.changes.length === 0 && (isKafka || framingHeaders.every((name) => !(name in request.headers)));
    // If the request has a wrong length, the broker may wait for more bytes. Half-close the connection to signal the end.
    if (!isIntact) socket.end();
    const waits = isAwaited ? false : mayWait(request);
    const timeoutMs = waits ? waitingRequestMs : responseTimeoutMs;
    const response = await (isKafka ? readFrames(socket, count, timeoutMs) : readHttpResponse(socket, timeoutMs));
    if (response === 'closed') return { name: 'closed' };
    if (response === 'timeout')
      return waits
        ? { name: 'waits' }
        : { name: 'timeout', failure: `${nameOf(request)} got no response within ${responseTimeoutMs / 1000} s` };
    if (!isKafka) return this.#httpOutcome(request, response.toString());
    return isIntact ? this.#kafkaOutcome(request, response) : { name: 'response' };
  }

  #httpOutcome(request: HttpRequest, response: string): Outcome {
    const status = /^HTTP\/1\.1 (\d+)/.exec(response)?.[1];
    if (status === undefined) return { name: 'malformed response', failure: `malformed HTTP response: ${response.slice(0, 100)}` };
    // Confluent's API has no status 503. Its codes for a timeout and a missing leader start with 500.
    if (status === '500' && !/"error_code":5000[24]/.test(response))
      return { name: status, failure: `${nameOf(request)} returned status 500: ${response.split('\r\n\r\n')[1]}` };
    const claim = /"claim":"([^"]+)"/.exec(response)?.[1];
    const cursor = /"next":"[^"]*from=([^"&]+)/.exec(response)?.[1];
    const [, id, guid] = /\r\n\{"id":(\d+),"version":\d+,"guid":"([^"]+)"/.exec(response) ?? [];
    this.#known.learn({ ...(claim && { claim }), ...(cursor && { cursor }), ...(id && { schemaId: Number(id), guid }) }, new Set());
    return { name: status };
  }

  #kafkaOutcome(request: KafkaRequest, frame: Buffer): Outcome {
    const errors = new Set<string>();
    try {
      this.#known.learn(decodeResponse(apiNamed(request.api), request.version, frame).response, errors);
    } catch (error) {
      return { name: 'malformed response', failure: `malformed response: ${error}` };
    }
    // Like Apache Kafka, the broker returns UNKNOWN_SERVER_ERROR for records that it cannot decompress, and for a member of a group that is
    // too large for the coordinator's log.
    if (errors.has('UNKNOWN_SERVER_ERROR') && request.api !== 'Produce' && !frame.includes('but max.message.bytes allows only'))
      return { name: 'UNKNOWN_SERVER_ERROR', failure: `${request.api} returned UNKNOWN_SERVER_ERROR` };
    return { name: [...errors][0] ?? 'NONE' };
  }
}

function mayWait(request: FuzzRequest): boolean {
  if ('api' in request) return waitingApis.has(request.api) || waitFields.test(JSON.stringify(request.body));
  return waitParameters.some((name) => request.query?.[name] !== undefined);
}

/** Sends a request on many connections, and closes them after a while. The bystanders show whether that hurts others. */
async function sendAsCrowd(request: FuzzRequest, bytes: Buffer, port: number): Promise<Outcome> {
  const count = Math.min(
    request.user === 'unauthenticated' ? crowd.unauthenticated : crowd.users,
    Math.ceil(crowd.maxBytes / bytes.length),
  );
  const copies = Math.min(maxPipelinedCopies, Math.ceil(crowd.bytesOfConnection / bytes.length));
  const sendOn = async (_: unknown, index: number) => {
    const socket = await open(request, port, index);
    if (request.delivery === 'stalled crowd') socket.write(bytes.subarray(0, -1));
    else socket.write(Buffer.concat(Array.from({ length: copies }, (_, copy) => numberNames(bytes, index * copies + copy))));
    return socket;
  };
  const sockets = await Promise.all(Array.from({ length: count }, sendOn));
  await sleep(crowd.durationMs);
  for (const socket of sockets) socket.destroy();
  return { name: request.delivery };
}

/**
 * Opens a connection, with TLS unless the user is `admin`. For Kafka, also sends the first request and logs in. Strangers who keep their
 * connections open have their own addresses, because they may delay the logins from the same address. They also wait for no response.
 */
async function open(request: FuzzRequest, port: number, index = request.number): Promise<Socket> {
  const holdsPlace = request.user === 'unauthenticated' && ['crowd', 'silent', 'unfinished'].includes(request.delivery);
  const localAddress = holdsPlace ? `127.3.0.${1 + (index % strangerAddresses)}` : '127.0.0.1';
  const options = { port, host: '127.0.0.1', localAddress, allowHalfOpen: true };
  const socket = request.user === 'admin' ? connect(options) : connectTls({ ...options, secureContext, rejectUnauthorized: false });
  socket.on('error', () => {}); // A reset connection counts as closed.
  if (!('api' in request)) return socket;
  const requests = [firstRequest, ...loginRequestsOf(request.user)];
  socket.write(Buffer.concat(requests));
  if (holdsPlace) return socket;
  if (typeof (await readFrames(socket, requests.length, responseTimeoutMs)) === 'string') socket.destroy();
  return socket;
}

async function writeInPieces(socket: Socket, bytes: Buffer): Promise<void> {
  socket.setNoDelay(true);
  const size = Math.ceil(bytes.length / pieces);
  for (let at = 0; at < bytes.length; at += size) {
    socket.write(bytes.subarray(at, at + size));
    await new Promise((resolve) => setImmediate(resolve));
  }
}

type Response = Buffer | 'closed' | 'timeout';

/** Reads `count` Kafka responses. @returns the last one, without its length prefix */
function readFrames(socket: Socket, count: number, timeoutMs: number): Promise<Response> {
  let chunks: Buffer[] = [];
  let received = 0;
  /** Bytes to receive before the next step: 4 for the length prefix, then the whole frame. */
  let needed = 4;
  return readUntil(socket, timeoutMs, (chunk) => {
    chunks.push(chunk);
    received += chunk.length;
    while (received >= needed) {
      const bytes = Buffer.concat(chunks);
      needed = 4 + bytes.readInt32BE(0);
      if (received < needed) break;
      if (--count === 0) return bytes.subarray(4, needed);
      chunks = [bytes.subarray(needed)];
      received -= needed;
      needed = 4;
    }
    return undefined;
  });
}

/** Reads an HTTP response. After its first bytes, reads on only for a while, because a stream has no end. @returns its start */
async function readHttpResponse(socket: Socket, timeoutMs: number): Promise<Response> {
  const first = await readUntil(socket, timeoutMs, (chunk) => chunk);
  if (typeof first === 'string') return first;
  let start = first;
  await readUntil(socket, waitingRequestMs, (chunk) => {
    if (start.length < maxKeptBytes) start = Buffer.concat([start, chunk]);
    return undefined;
  });
  return start;
}

/** Passes the received bytes to a function until it returns a result. Then stops reading. */
function readUntil(socket: Socket, timeoutMs: number, receive: (chunk: Buffer) => Buffer | undefined): Promise<Response> {
  // The broker may have reset the connection while the request was being sent. Then there are no more events.
  if (socket.destroyed || socket.readableEnded) return Promise.resolve('closed');
  return new Promise((resolve) => {
    const end = (result: Response) => {
      clearTimeout(timer);
      socket.pause().off('data', onData).off('end', onClose).off('close', onClose);
      resolve(result);
    };
    const onClose = () => end('closed');
    const onData = (chunk: Buffer) => {
      const result = receive(chunk);
      if (result !== undefined) end(result);
    };
    const timer = setTimeout(() => end('timeout'), timeoutMs);
    socket.on('data', onData).on('end', onClose).on('close', onClose).resume();
  });
}
