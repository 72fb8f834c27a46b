import { once } from 'node:events';
import { connect, createSecureContext, type SecureContext } from 'node:tls';

const intervalMs = 200;
const timeoutMs = 10_000;
/** Not the address of the clients. Linux routes all of 127.0.0.0/8 to the loopback interface. */
const localAddress = '127.2.0.1';

/** Probes one starting broker, each time on a new connection. Probes count from the first connection that the port accepts. */
export class Probes implements Disposable {
  /** The time at which the port accepted the first connection. */
  openAt: number | undefined;
  readonly waitsMs: number[] = [];
  readonly failures: string[] = [];
  readonly #started: Promise<void>[] = [];
  readonly #timer: NodeJS.Timeout;

  /** @param isKafka true to end each probe after the TLS handshake, because Apache Kafka has no /healthz */
  constructor(port: number, ca: string, isKafka: boolean) {
    const secureContext = createSecureContext({ ca });
    this.#timer = setInterval(() => this.#started.push(this.#probe(port, secureContext, isKafka)), intervalMs);
  }

  /** Stops probing, and waits for the pending probes. */
  async finish(): Promise<void> {
    this[Symbol.dispose]();
    await Promise.all(this.#started);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  async #probe(port: number, secureContext: SecureContext, isKafka: boolean): Promise<void> {
    const start = performance.now();
    let counts = this.openAt !== undefined;
    const options = { host: '127.0.0.1', port, localAddress, servername: 'localhost', secureContext };
    const socket = connect(options).once('connect', () => {
      this.openAt ??= performance.now();
      counts = true;
    });
    using _timer = setTimeout(() => socket.destroy(new Error(`no response within ${timeoutMs} ms`)), timeoutMs);
    try {
      await once(socket, 'secureConnect');
      if (isKafka) return;
      socket.write('GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');
      const [status] = (await socket.toArray()).join('').split('\r\n');
      if (!status!.startsWith('HTTP/1.1 200')) throw new Error(status || 'closed without a response');
    } catch (error) {
      if (counts) this.failures.push(String(error));
    } finally {
      socket.destroy();
      if (counts) this.waitsMs.push(performance.now() - start);
    }
  }
}
