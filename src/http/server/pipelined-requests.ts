import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { getOrInsert } from '#platform';
import { connectionOf, type MemoryAccount } from '#transport';
import { rememberOrder } from '../request/connection-order.ts';
import { onResponseEnd } from '../request/response-end.ts';

/** Maximum number of requests of a connection that are handled at the same time, as for Kafka connections. */
const maxRequestsInProgress = 5;
/** Estimated memory of a request that waits. Node parses all requests that arrive together, so thousands can wait. */
const waitingRequestBytes = 4096;
/** Number of requests of a connection that may wait even while the memory is used up. They take as much as one small body. */
const minWaitingRequests = 16;

interface ConnectionRequests {
  inProgress: number;
  readonly waiting: (readonly [IncomingMessage, ServerResponse])[];
  lastUrl: string;
  /** The response to the last request, until it was sent. */
  lastResponse: ServerResponse | undefined;
}

/**
 * Limits how many pipelined requests of an HTTP connection are handled at the same time. The next request starts only after a response was
 * sent, so a client that does not read its responses cannot fill the memory.
 */
export class PipelinedRequests {
  readonly #handle: RequestListener;
  readonly #memory: MemoryAccount;
  readonly #connections = new WeakMap<Socket, ConnectionRequests>();

  constructor(handle: RequestListener, memory: MemoryAccount) {
    this.#handle = handle;
    this.#memory = memory;
  }

  readonly handle: RequestListener = (request, response) => {
    const { socket } = request;
    const connection = getOrInsert(this.#connections, socket, () => this.#track(socket));
    connection.lastUrl = request.url ?? '';
    if (connection.lastResponse !== undefined) rememberOrder(request, connection.lastResponse);
    connection.lastResponse = response;
    if (connection.inProgress < maxRequestsInProgress) {
      this.#start(connection, request, response);
      return;
    }
    connection.waiting.push([request, response]);
    this.#memory.add(waitingRequestBytes);
    socket.pause();
    if (!this.#memory.isFull || connection.waiting.length <= minWaitingRequests || socket.destroyed) return;
    connectionOf(socket)?.explainClose(
      'HTTP pipeline',
      'has pipelined too many HTTP requests while the memory is used up. Send fewer at a time',
    );
    socket.destroy();
  };

  /** Whether the connection has requests that are being handled. */
  isBusy(socket: Socket): boolean {
    return (this.#connections.get(socket)?.inProgress ?? 0) > 0;
  }

  /** URL of the last request on the connection. Empty before the first one. */
  lastUrl(socket: Socket): string {
    return this.#connections.get(socket)?.lastUrl ?? '';
  }

  #track(socket: Socket): ConnectionRequests {
    const connection: ConnectionRequests = { inProgress: 0, waiting: [], lastUrl: '', lastResponse: undefined };
    socket.once('close', () => this.#memory.release(connection.waiting.splice(0).length * waitingRequestBytes));
    return connection;
  }

  #start(connection: ConnectionRequests, request: IncomingMessage, response: ServerResponse): void {
    connection.inProgress++;
    onResponseEnd(response, () => {
      connection.inProgress--;
      if (connection.lastResponse === response) connection.lastResponse = undefined;
      const next = connection.waiting.shift();
      if (next === undefined) return;
      this.#memory.release(waitingRequestBytes);
      if (connection.waiting.length === 0) request.socket.resume();
      this.#start(connection, ...next);
    });
    this.#handle(request, response);
  }
}
