import { setMaxListeners } from 'node:events';
import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { InjectOptions, LightMyRequestResponse } from 'fastify';
import type { HttpListenerOptions } from './listener-options.ts';
import type { LoadedServer } from './loaded-server.ts';

/**
 * HTTP server of a broker. It opens no port: the broker detects HTTP connections on its Kafka port and passes their sockets to this server.
 */
export interface HttpListener {
  /** Serves HTTP on a socket. If the caller has read bytes to detect the protocol, it must first unshift them onto the socket. */
  handle(socket: Socket): void;
  /** Waits up to `graceMs` (default 5,000) for running requests, then closes all connections. */
  close(options?: { graceMs?: number }): Promise<void>;
  /** Runs an HTTP request without a socket. */
  inject(request: InjectOptions | string): Promise<LightMyRequestResponse>;
}

/**
 * The largest modules of the server. They are loaded one by one, because a single import would compile and run all of them without yielding
 * to the event loop.
 */
const largeModules = [
  // Load these modules with `getBuiltinModule`. Importing node:http as an ES module would also load Node's WebSocket client, which takes 40
  // ms.
  ...['node:http', 'node:https', 'node:http2'].map((name) => () => process.getBuiltinModule(name)),
  () => import('fastify'),
  () => import('../route/schemas.ts'),
  () => import('../route/validate.ts'),
  () => import('../records/read-routes.ts'),
  () => import('../route-table.ts'),
];

/** Creates the HTTP listener. Loads its server on the first request, so that the broker starts faster and needs less memory. */
export function createHttpListener(options: HttpListenerOptions): HttpListener {
  return new LazyHttpListener(options);
}

class LazyHttpListener implements HttpListener {
  readonly #options: HttpListenerOptions;
  readonly #sockets = new Set<Socket>();
  #loading: Promise<LoadedServer> | undefined;
  #running: LoadedServer | undefined;
  readonly #closing = new AbortController();

  constructor(options: HttpListenerOptions) {
    this.#options = options;
    // Remove the limit on listeners, because each open stream adds a listener to this signal.
    setMaxListeners(0, this.#closing.signal);
  }

  handle(socket: Socket): void {
    if (this.#closing.signal.aborted) {
      socket.destroy();
      return;
    }
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
    socket.setNoDelay(true);
    if (this.#running !== undefined) {
      passSocket(this.#running.server, socket);
      return;
    }
    // Ignore errors until the HTTP server has added its own error handler. Otherwise, a connection reset would crash the process.
    const ignore = () => {};
    socket.on('error', ignore);
    this.#load().then(
      ({ server }) => {
        socket.off('error', ignore);
        if (!socket.destroyed) passSocket(server, socket);
      },
      (error: unknown) => {
        this.#options.log.error({ err: error }, 'could not load the HTTP server, closing the connection');
        socket.destroy();
      },
    );
  }

  async inject(request: InjectOptions | string): Promise<LightMyRequestResponse> {
    return (await this.#load()).application.inject(request);
  }

  async close({ graceMs = 5_000 }: { graceMs?: number } = {}): Promise<void> {
    if (this.#closing.signal.aborted) return;
    this.#closing.abort();
    if (this.#loading !== undefined) await this.#drain(await this.#loading, graceMs);
    for (const socket of this.#sockets) socket.destroy();
  }

  async #drain({ server, application }: LoadedServer, graceMs: number): Promise<void> {
    const { clock } = this.#options;
    const deadline = clock.monotonic() + graceMs;
    server.closeIdleConnections();
    // Close idle connections every 20 ms. A connection becomes idle after its response, but Node emits no event for that.
    await new Promise<void>((resolve) => {
      const closeIdle = () => {
        server.closeIdleConnections();
        if (this.#sockets.size === 0 || clock.monotonic() >= deadline) resolve();
        else clock.after(20, closeIdle);
      };
      closeIdle();
    });
    server.closeAllConnections();
    await application.close();
    // Close the server here, because Fastify does not close a server that never listened on a port. The server's timer for connection
    // checks would keep the broker in memory.
    server.close();
  }

  #load(): Promise<LoadedServer> {
    this.#loading ??= this.#build();
    return this.#loading;
  }

  async #build(): Promise<LoadedServer> {
    for (const load of largeModules) {
      await this.#options.clock.nextTurn();
      await load();
    }
    const { loadServer } = await import('./loaded-server.ts');
    this.#running = await loadServer(this.#options, this.#closing.signal);
    return this.#running;
  }
}

function passSocket(server: Server, socket: Socket): void {
  server.emit('connection', socket);
  // The caller may have paused the socket. Without resume(), Node would never read the bytes that the caller unshifted.
  if (socket.isPaused()) socket.resume();
}
