import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { type Clock, joinUnreadParts } from '#platform';
import { connectionOf, type HttpConnection, type MemoryAccount } from '#transport';
import { rememberOrder } from '../request/connection-order.ts';
import { memoryOfHead } from '../request/request-head.ts';
import { onResponseEnd } from '../request/response-end.ts';

/** Maximum number of requests of a connection that are handled at the same time, as for Kafka connections. */
const maxRequestsInProgress = 5;
/** Maximum time for which a closing connection reads the rest of a body, as `lingering_time` in nginx. */
const maxLingerMs = 30_000;
const endOfHeaders = Buffer.from('\r\n\r\n');
/**
 * Minimum size of the slices that are passed to the HTTP parser. The input is split at empty lines. Without a minimum, a body with many
 * empty lines would be slow to parse. The value is small, so that a slice holds only a few requests.
 */
const minSliceBytes = 128;

/** Marks a request. A `WeakSet` would make the garbage collector do extra work for each request. */
const isFinishing = Symbol('isFinishing');

/**
 * Lets a request get its response after the client has closed its side of the connection. Other requests end then, because a client that
 * has left looks the same, and its long poll must not go on.
 */
export function finishAfterHalfClose(request: IncomingMessage & { [isFinishing]?: true }): void {
  request[isFinishing] = true;
}

export interface PipelineOptions {
  readonly handle: RequestListener;
  readonly memory: MemoryAccount;
  readonly clock: Clock;
}

/**
 * Limits the concurrent requests of one HTTP connection, so that a client cannot fill the memory by not reading its responses. At the
 * limit, the next request waits until a response was sent. The limit is one request before the login, and while the user's memory is used
 * up. This class sits between the socket and Node's parser, which would otherwise parse thousands of requests from one chunk.
 * It also reads large bodies in turns, because Node would read up to 2 MiB from every connection before it serves anything else.
 */
export class PipelinedRequests {
  /** URL of the last request. Empty before the first one. */
  lastUrl = '';
  readonly #socket: Socket;
  readonly #connection: HttpConnection | undefined;
  readonly #options: PipelineOptions;
  readonly #waiting: (readonly [IncomingMessage, ServerResponse])[] = [];
  readonly #inProgress: ServerResponse[] = [];
  /** The last request, until its body has arrived and its response was sent. */
  #lastRequest: IncomingMessage | undefined;
  /** The response to the last request, until it was sent. */
  #lastResponse: ServerResponse | undefined;
  #isHeldBack = false;
  /**
   * Whether this object has paused the socket. It must never resume a socket that Node has paused, because Node crashes if its parser gets
   * bytes then.
   */
  #hasPausedSocket = false;
  /** Whether further bytes wait until the scheduler lets this connection continue. */
  #waitsForTurn = false;
  #isMalformed = false;

  /** Create this object right after the socket has been passed to the HTTP server. */
  constructor(socket: Socket, options: PipelineOptions) {
    this.#socket = socket;
    this.#connection = connectionOf(socket);
    this.#options = options;
    const [parse] = socket.listeners('data') as ((bytes: Buffer) => void)[];
    if (parse !== undefined) socket.off('data', parse).on('data', (bytes: Buffer) => this.#receive(bytes, parse));
    socket.once('close', () => void options.clock.nextTurn().then(() => this.#abort()));
    // Node closes a connection with `destroySoon` after its last response, or with `end` if the stream is not a real socket.
    const destroySoon = socket.destroySoon?.bind(socket) ?? (() => socket.end());
    socket.destroySoon = () => this.#closeAfterBody(destroySoon);
  }

  /** Whether a request in progress must get its response, although the client has closed its side of the connection. */
  get outlastsHalfClose(): boolean {
    return this.#inProgress.some(({ req }) => isFinishing in req);
  }

  /** Whether the connection has requests that are being handled. */
  get isBusy(): boolean {
    return this.#inProgress.length > 0;
  }

  /** Whether received bytes are held back until earlier requests finish. If so, an incomplete request is not the client's fault. */
  get isHeldBack(): boolean {
    return this.#isHeldBack && !this.#waitsForTurn;
  }

  /**
   * Ignores all further bytes, and calls `reject` after the responses to all complete requests have been sent. The error response must come
   * last, because clients match responses to requests by order.
   */
  endWith(reject: () => void): void {
    this.#isMalformed = true;
    const last = [...this.#inProgress, ...this.#waiting.map(([, response]) => response)].findLast(({ req }) => req.complete);
    if (last === undefined) reject();
    else onResponseEnd(last, reject);
  }

  /** Called for each request whose headers are parsed. */
  add(request: IncomingMessage, response: ServerResponse): void {
    this.lastUrl = request.url ?? '';
    if (this.#lastResponse !== undefined) rememberOrder(request, this.#lastResponse);
    this.#lastRequest = request;
    this.#lastResponse = response;
    if (this.#waiting.length === 0 && this.#hasRoom()) this.#start(request, response);
    else this.#waiting.push([request, response]);
  }

  #receive(bytes: Buffer, parse: (bytes: Buffer) => void): void {
    const socket = this.#socket;
    for (let start = 0; start < bytes.length && !socket.destroyed && !this.#isMalformed;) {
      const request = this.#lastRequest;
      const isBody = request?.complete === false;
      this.#isHeldBack = this.#waitsForTurn || this.#waiting.length > 0 || !(isBody || this.#hasRoom());
      this.#hasPausedSocket = this.#isHeldBack && !socket.isPaused();
      // Hold the bytes back while the socket is paused, because Node's parser must not get bytes then. Node pauses the socket if a request
      // body or a response is not being read.
      if (this.#isHeldBack || socket.isPaused()) {
        socket.pause().unshift(bytes.subarray(start));
        break;
      }
      const found = bytes.indexOf(endOfHeaders, start + minSliceBytes);
      const end = found < 0 ? bytes.length : found + endOfHeaders.length;
      parse(bytes.subarray(start, end));
      // Join the unread chunks of the body, because the parser creates a separate Buffer for each chunk.
      if (request !== undefined) joinUnreadParts(request);
      if (this.#lastRequest !== undefined) joinUnreadParts(this.#lastRequest);
      start = end;
      if (isBody && !request.complete && start === bytes.length && socket.readableLength === 0) this.#askForTurn();
    }
  }

  /**
   * Lets the scheduler decide when to parse the rest of a body. Called only after all received bytes were parsed, so that a body advances
   * even if other work uses up every tick.
   */
  #askForTurn(): void {
    // Give the bodies of a user their own queue. A body needs many turns, and would otherwise wait for all of the user's requests each time.
    this.#waitsForTurn = !this.#options.clock.scheduler.admit(this.#continue, `bodies of ${this.#connection?.user}`);
  }

  readonly #continue = (): void => {
    this.#waitsForTurn = false;
    this.#resumeReading();
  };

  #resumeReading(): void {
    this.#isHeldBack = false;
    if (!this.#hasPausedSocket) return;
    this.#hasPausedSocket = false;
    this.#socket.resume();
  }

  #hasRoom(): boolean {
    if (!this.isBusy) return true;
    const user = this.#connection === undefined ? '' : this.#connection.user;
    if (user === undefined || this.#connection?.hasTooManyWaiting) return false;
    return this.#inProgress.length < maxRequestsInProgress && !this.#options.memory.shareOf(user).isFull;
  }

  #start(request: IncomingMessage, response: ServerResponse): void {
    const connection = this.#connection;
    this.#inProgress.push(response);
    const memoryBytes = memoryOfHead(request);
    connection?.closeUnlessLoggedIn(response);
    connection?.startRequest(memoryBytes);
    onResponseEnd(response, () => this.#end(response, memoryBytes));
    this.#options.handle(request, response);
  }

  /**
   * Ends the requests of a closed socket, unless Node has already ended them. After a CONNECT request, Node loses track of the requests, so
   * their memory would never be released.
   */
  #abort(): void {
    for (const response of [...this.#inProgress]) {
      response.req.destroy();
      response.destroy().emit('close');
    }
  }

  /**
   * Closes the connection after its last response. If the client still sends a body that was rejected, reads and discards that body first.
   * Otherwise, the client would get a connection reset instead of the response.
   */
  #closeAfterBody(close: () => void): void {
    const request = this.#lastRequest;
    if (request === undefined || request.complete || request.destroyed || this.#isMalformed) {
      close();
      return;
    }
    const timer = this.#options.clock.after(maxLingerMs, () => this.#socket.destroy());
    this.#socket.once('close', () => timer.cancel()).end();
    request.once('end', close).resume();
  }

  #end(response: ServerResponse, headBytes: number): void {
    this.#inProgress.splice(this.#inProgress.indexOf(response), 1);
    if (this.#lastResponse === response) {
      this.#lastResponse = undefined;
      if (this.#lastRequest?.complete) this.#lastRequest = undefined;
    }
    this.#connection?.endRequest(headBytes);
    // Start no further request on a connection that closes, because its response would never be sent.
    if (this.#socket.destroyed || !response.shouldKeepAlive) return;
    while (this.#waiting.length > 0 && this.#hasRoom()) this.#start(...this.#waiting.shift()!);
    this.#resumeReading();
  }
}
