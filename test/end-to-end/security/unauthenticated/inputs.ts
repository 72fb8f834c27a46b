/** What a client without a login can make a broker hold: the largest and the most expanding inputs that the broker accepts in each state. */
import { headLimits } from '#http/request/request-head.ts';
import { maxOpenUrlLength } from '#http/security/open-routes.ts';
import { brokerMechanism, encodeRequest } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';

const KiB = 1024;
const header = { correlationId: 1, clientId: null };
const repeat = (count: number, itemOf: (name: string) => string) => Array.from({ length: count }, (_, index) => itemOf(index.toString(36)));
/** Bytes that are not UTF-8. Each becomes a character of two bytes, which needs three bytes in a response. */
export const invalidText = (length: number) => '\xff'.repeat(length);
const bytesOf = (text: string) => Buffer.from(text, 'latin1');

/** A TLS ClientHello that announces its length, and lacks its last bytes. */
export function unfinishedClientHello(length: number): Buffer {
  const message = Buffer.alloc(length - 100);
  message.writeUInt32BE(0x0100_0000 + length);
  const records = [];
  for (let start = 0; start < message.length; start += 16 * KiB) {
    const content = message.subarray(start, start + 16 * KiB);
    records.push(Buffer.from([0x16, 3, 1, content.length >> 8, content.length & 255]), content);
  }
  return Buffer.concat(records);
}

/** The first two requests of a SASL login. @param message one character per byte */
export function login(mechanism: string, message: string): Buffer {
  return Buffer.concat([
    ...encodeRequest(saslHandshake, 1, header, { mechanism }),
    ...encodeRequest(saslAuthenticate, 1, header, { authBytes: bytesOf(message) }),
  ]);
}

const versions = Buffer.concat(encodeRequest(apiVersions, 0, header, {}));
const identity = { brokerId: 2, secret: 's'.repeat(32), address: { host: 'localhost', port: 1 } };
const loginsOf = (count: number) => Object.fromEntries(repeat(count, (name) => name).map((name) => [name, name]));

/** An ApiVersions request that gets an error, so that the broker remembers the client. */
const invalidVersions = Buffer.concat(encodeRequest(apiVersions, 3, header, { clientSoftwareName: '!', clientSoftwareVersion: '!' }));

/** @param maxBytes the largest request that the listener accepts before the login */
export function kafkaInputs(maxBytes: number): Readonly<Record<string, Buffer>> {
  const length = maxBytes - 100;
  const longName = 'x'.repeat(length / 3);
  const inputs = {
    'a request that is almost complete': login('PLAIN', 'x'.repeat(length)).subarray(0, -1),
    'ApiVersions with long names': Buffer.concat(
      encodeRequest(apiVersions, 3, { ...header, clientId: longName }, { clientSoftwareName: longName, clientSoftwareVersion: longName }),
    ),
    'a long password': login('PLAIN', `\0guest\0${invalidText(length)}`),
    'a long password with requests behind it': Buffer.concat([
      login('PLAIN', `\0guest\0${invalidText(length)}`),
      ...Array(30_000).fill(versions),
    ]),
    'a long SCRAM user': login('SCRAM-SHA-512', `n,,n==2C${invalidText(length - 1_000)},r=${'r'.repeat(1_000)}`),
    'a long SCRAM nonce': login('SCRAM-SHA-512', `n,,n=guest,r=${invalidText(length)}`),
    'many SCRAM extensions': login('SCRAM-SHA-512', `n,,n=guest,r=nonce${',a=b'.repeat(length / 4)}`),
    'a long token': login('OAUTHBEARER', `n,,\x01auth=Bearer ${'x'.repeat(length)}\x01\x01`),
    'a broker with many logins': login(brokerMechanism, JSON.stringify({ ...identity, logins: loginsOf(100) })),
  };
  return Object.fromEntries(Object.entries(inputs).map(([name, bytes]) => [name, Buffer.concat([invalidVersions, bytes])]));
}

/** The head of a request with the most headers, and a cookie that fills it. */
function head(target: string, headers: readonly string[] = []): string {
  const padding = repeat(headLimits.headers - headers.length - 2, (name) => `x-${name}: ${invalidText(20)}`);
  const start = [`${target} HTTP/1.1`, 'Host: localhost', ...headers, ...padding].join('\r\n');
  return `${start}\r\nCookie: ${invalidText(headLimits.bytes - start.length - 100)}\r\n\r\n`;
}

const wrongLogin = `Authorization: Basic ${btoa('guest:wrong')}`;
const queryOf = (count: number) => repeat(count, (name) => `_${name}`).join('&');

export const httpInputs: Readonly<Record<string, Buffer>> = {
  'an incomplete head': bytesOf(head('GET /v1/topics').slice(0, -4)),
  'an incomplete head of tiny headers': bytesOf(
    `GET / HTTP/1.1\r\n${repeat(headLimits.headers, (name) => `${name}:${name}\r\n`).join('')}`,
  ),
  'a wrong password': bytesOf(`GET /v1/topics HTTP/1.1\r\nHost: localhost\r\n${wrongLogin}\r\n\r\n`),
  'a wrong password with the most headers': bytesOf(head('GET /v1/topics', [wrongLogin])),
  'a wrong password with the most parameters': bytesOf(
    `GET /v1/topics?${queryOf(headLimits.queryParameters)} HTTP/1.1\r\nHost: localhost\r\n${wrongLogin}\r\n\r\n`,
  ),
  'a wrong password with the most parameters and headers, and a body': bytesOf(
    head(`POST /produce?${queryOf(headLimits.queryParameters)}`, [wrongLogin, 'Content-Length: 4000000']) + 'x'.repeat(600 * KiB),
  ),
  'a long wrong password': bytesOf(
    `GET /v1/topics HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic ${btoa(`guest:${invalidText(23 * KiB)}`)}\r\n\r\n`,
  ),
  'a wrong password with a body': bytesOf(head('POST /produce', [wrongLogin, 'Content-Length: 4000000']) + 'x'.repeat(600 * KiB)),
  'a wrong password with tiny chunks': bytesOf(
    head('POST /produce', [wrongLogin, 'Transfer-Encoding: chunked']) + '1\r\nx\r\n'.repeat(20_000),
  ),
};

/** The largest request for an open route, a few times in a row. @param count enough for the responses to fill the kernel's buffers */
function open(path: string, { query = '', headers = [] as string[], count = 3 } = {}): Buffer {
  const url = `${path}?${query}&${queryOf(headLimits.queryParameters)}`.slice(0, maxOpenUrlLength);
  const forwarded = [`X-Forwarded-Host: ${'h'.repeat(8_000)}`, `X-Forwarded-Prefix: /${'p'.repeat(490)}`];
  return bytesOf(head(`GET ${url}`, [...forwarded, ...headers]).repeat(count));
}

/** An input for each of the `openRoutes`. @param script the path of the console's largest file */
export function routeInputs(script = ''): Readonly<Record<string, Buffer>> {
  return {
    '/healthz': open('/healthz'),
    '/readyz': open('/readyz', { headers: [wrongLogin] }),
    '/readyz/caught-up': open('/readyz/caught-up', { query: 'wait=10m' }),
    // A single broker is never safe to stop, so this probe waits.
    '/readyz/safe-to-stop': open('/readyz/safe-to-stop', { query: 'wait=10m', count: 1 }),
    '/': open('/', { headers: ['Accept: text/html'] }),
    '/console': open('/console'),
    '/console/{path}': open(`/console/${script}`, { count: 30 }),
    '/docs': open('/docs', { count: 40 }),
    '/docs/errors': open('/docs/errors', { count: 10 }),
    '/openapi.json': open('/openapi.json', { count: 30 }),
  };
}
