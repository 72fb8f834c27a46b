import { connect } from 'node:net';

export interface HttpLoad {
  readonly port: number;
  /** The path of all requests, or a function that returns the next one. */
  readonly path: string | (() => string);
  /** A JSON body, which each request sends with POST. Without a body, the method is GET. */
  readonly body?: string;
  readonly connections: number;
  readonly seconds: number;
  /** Called with the body of each response with status 200. @throws if the response is wrong */
  check(body: string): void;
}

export interface LoadResult {
  /** In milliseconds, in ascending order. */
  readonly latencies: readonly number[];
  readonly seconds: number;
}

/** Sends requests on all connections for the given time, with one request in flight on each. */
export async function runHttpLoad(load: HttpLoad): Promise<LoadResult> {
  const latencies: number[] = [];
  const started = performance.now();
  const until = started + load.seconds * 1000;
  await Promise.all(Array.from({ length: load.connections }, () => sendRequests(load, until, latencies)));
  return { latencies: latencies.sort((a, b) => a - b), seconds: (performance.now() - started) / 1000 };
}

/** Writes the bytes of HTTP requests directly to the socket, because an HTTP client would use more CPU than the measured server. */
function sendRequests({ port, path, body, check }: HttpLoad, until: number, latencies: number[]): Promise<void> {
  const content =
    body === undefined ? '\r\n' : `content-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;
  const encode = (target: string) => `${body === undefined ? 'GET' : 'POST'} ${target} HTTP/1.1\r\nhost: localhost:${port}\r\n${content}`;
  const request = typeof path === 'string' ? Buffer.from(encode(path)) : undefined;
  const nextRequest = () => (typeof path === 'string' ? request! : encode(path()));
  return new Promise((resolve, reject) => {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true });
    let sent = 0;
    let received = '';
    /** Length of the response with its headers; 0 until all headers have arrived. */
    let expectedLength = 0;
    let bodyStart = 0;
    const send = () => {
      sent = performance.now();
      socket.write(nextRequest());
    };
    socket.setEncoding('latin1');
    socket.on('error', reject);
    socket.on('close', () => resolve());
    socket.on('connect', send);
    socket.on('data', (text: string) => {
      received += text;
      if (expectedLength === 0) {
        const headEnd = received.indexOf('\r\n\r\n');
        if (headEnd < 0) return;
        bodyStart = headEnd + 4;
        expectedLength = bodyStart + Number(/content-length: (\d+)/i.exec(received)?.[1]);
      }
      if (received.length < expectedLength) return;
      try {
        if (!received.startsWith('HTTP/1.1 200 ')) throw new Error(`expected status 200, but received: ${received.slice(0, 1000)}`);
        check(received.slice(bodyStart));
      } catch (error) {
        socket.destroy();
        reject(error);
        return;
      }
      latencies.push(performance.now() - sent);
      received = '';
      expectedLength = 0;
      if (performance.now() < until) send();
      else socket.end();
    });
  });
}
