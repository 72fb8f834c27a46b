import { ListenerCertificates } from '#broker';
import { EffectiveConfigs } from '#metadata';
import { type Connection, ignoreError, type Listener, NetworkError, type Platform } from '#platform';
import { CliError } from '../cli-error.ts';
import { exitCodes } from '../exit-codes.ts';
import { explainHostError } from '../listen-error.ts';

const tlsHandshakeByte = 0x16;
const connectionTimeoutMs = 5000;

/** The ports on which brokers will listen. */
export interface WaitingListeners {
  readonly brokers: readonly { readonly port: number }[];
  readonly hosts: readonly string[];
  readonly listenerName?: string;
  readonly properties: ReadonlyMap<string, string>;
}

/**
 * Stands in for brokers that cannot start yet, so that an orchestrator neither kills them nor sends them clients. It answers /healthz with 200
 * and all other HTTP requests with 503, and closes the connections of Kafka clients.
 */
export class WaitingServer {
  /** Why the brokers are not ready. */
  reason = 'this broker reads the bucket';
  readonly #listeners: Listener[] = [];
  readonly #connections = new Set<Connection>();
  readonly #platform: Platform;
  readonly #certificates: ListenerCertificates | undefined;

  /** @throws CliError if a port is not available */
  static async open({ brokers, hosts, listenerName = '', properties }: WaitingListeners, platform: Platform): Promise<WaitingServer> {
    const configs = new EffectiveConfigs({ nodeId: -1, properties });
    // Ignore invalid certificates here, because the broker reports them when it starts.
    const certificates = await ListenerCertificates.load({
      ...platform,
      configs,
      listener: { name: listenerName, protocol: 'PLAINTEXT' },
    }).catch(ignoreError);
    const server = new WaitingServer(platform, certificates);
    for (const { port } of brokers) {
      try {
        server.#listeners.push(await platform.network.listen({ hosts, port }, (connection) => server.#serve(connection)));
      } catch (error) {
        await server.close();
        if (!(error instanceof NetworkError)) throw error;
        throw explainHostError(error, hosts) ?? new CliError(`--port=${port}: ${error.message}.`, exitCodes.failed, { cause: error });
      }
    }
    return server;
  }

  private constructor(platform: Platform, certificates: ListenerCertificates | undefined) {
    this.#platform = platform;
    this.#certificates = certificates;
  }

  async close(): Promise<void> {
    this.#certificates?.close();
    const closed = Promise.all(this.#listeners.map((listener) => listener.close()));
    for (const connection of this.#connections) connection.destroy();
    await closed;
  }

  #serve(connection: Connection): void {
    const timer = this.#platform.clock.after(connectionTimeoutMs, () => connection.destroy());
    let tls = this.#certificates?.server;
    this.#connections.add(connection);
    connection.onClose(() => {
      timer.cancel();
      this.#connections.delete(connection);
    });
    connection.onData((bytes) => {
      const server = tls;
      tls = undefined;
      if (server !== undefined && bytes[0] === tlsHandshakeByte) return void connection.startTls(server, bytes);
      const [, method, path] = /^([A-Z]+) ([^\s?]+)/.exec(bytes.toString('latin1', 0, 1000)) ?? [];
      if (path !== undefined) connection.write([Buffer.from(this.#respond(method!, path))]);
      connection.end();
    });
  }

  #respond(method: string, path: string): string {
    const problem = {
      type: '/docs/errors#NOT_READY',
      title: 'Not ready',
      status: 503,
      detail: this.reason,
      code: 'NOT_READY',
      retriable: true,
    };
    const [status, type, content] =
      path === '/healthz' ? ['200 OK', 'json', { status: 'alive' }] : ['503 Service Unavailable', 'problem+json', problem];
    const body = JSON.stringify(content);
    const head = [
      `HTTP/1.1 ${status}`,
      `content-type: application/${type}`,
      `content-length: ${Buffer.byteLength(body)}`,
      'connection: close',
    ];
    return `${head.join('\r\n')}\r\n\r\n${method === 'HEAD' ? '' : body}`;
  }
}
