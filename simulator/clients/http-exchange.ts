import type { Address, Clock, Network } from '#platform';

export interface HttpResponse {
  readonly status: number;
  readonly body: string;
}

const responseTimeoutMs = 6000;
const endOfHeaders = Buffer.from('\r\n\r\n');

/**
 * Sends one HTTP request over a new connection. Returns undefined if there is no response. In this case, the broker may still have
 * processed the request.
 */
export function sendHttpRequest(
  { network, clock }: { network: Network; clock: Clock },
  to: Address,
  request: { method: 'GET' | 'POST' | 'PUT' | 'DELETE'; path: string; body?: string; host?: string; timeoutMs?: number },
): Promise<HttpResponse | undefined> {
  return new Promise((resolve) => {
    const connection = network.connect(to);
    let received = Buffer.alloc(0);
    const timer = clock.after(request.timeoutMs ?? responseTimeoutMs, () => connection.destroy());
    const finish = (response: HttpResponse | undefined): void => {
      timer.cancel();
      resolve(response);
      connection.destroy();
    };
    connection.onData((bytes) => {
      received = Buffer.concat([received, bytes]);
      const response = parseResponse(received);
      if (response !== undefined) finish(response);
    });
    connection.onClose(() => finish(undefined));
    const body = Buffer.from(request.body ?? '');
    const head = `${request.method} ${request.path} HTTP/1.1\r\nhost: ${request.host ?? to.host}:${to.port}\r\nconnection: close\r\ncontent-length: ${body.length}\r\n\r\n`;
    connection.write([Buffer.from(head), body]);
  });
}

/** Parses an HTTP response. Returns undefined until the whole response has arrived. */
function parseResponse(received: Buffer): HttpResponse | undefined {
  const end = received.indexOf(endOfHeaders);
  if (end < 0) return undefined;
  const head = received.toString('latin1', 0, end).toLowerCase();
  const status = Number(/^http\/1\.1 (\d{3})/.exec(head)?.[1]);
  const length = Number(/\r\ncontent-length: (\d+)/.exec(head)?.[1] ?? 0);
  const body = received.subarray(end + endOfHeaders.length);
  return body.length < length ? undefined : { status, body: body.toString('utf8', 0, length) };
}
