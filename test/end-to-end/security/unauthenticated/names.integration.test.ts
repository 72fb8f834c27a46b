/** Sends large messages with ever new short names, and closes their connections. The broker may keep the names, but not the messages. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import { exportJWK, generateKeyPair } from 'jose';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { brokerMechanism, encodeRequest } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { until } from '../../../support/until.ts';
import { createCertificate, keepCertificatesUntilEndOfFile, keyStores } from '../broker-certificates.ts';
import { invalidText, login } from './inputs.ts';
import type { Measurement, Ports } from './measured-broker.ts';

/** The audit log tracks this many different failures for each address. */
const namesPerRound = 100;
/** With several rounds, V8's own allocations of up to 700 kB do not decide the result. */
const roundCount = 3;
/** Room for a name, its audit line and its entry among the failing clients. Each message has 20 kB. */
const maxBytesPerName = 5_000;
const padding = 'x'.repeat(20_000);

const base64url = (json: object) => Buffer.from(JSON.stringify(json)).toString('base64url');
const tokenOf = (name: string) => `${base64url({ alg: 'RS256', kid: name })}.${base64url({ sub: name, note: 'x'.repeat(15_000) })}.AAAA`;
const nextMessage = (text: string) =>
  encodeRequest(saslAuthenticate, 1, { correlationId: 2, clientId: null }, { authBytes: Buffer.from(text) });
const scram = (mechanism: string) => (name: string) => [login(mechanism, `n,,n=${name},r=nonce,a=${padding}`), ...nextMessage('wrong')];
const http = (target: string, ...headers: string[]) => [
  Buffer.from([`GET ${target} HTTP/1.1`, ...headers, 'Connection: close', '', ''].join('\r\n'), 'latin1'),
];
const localhost = 'Host: localhost';

/** Sends an ApiVersions request whose error the broker remembers, and then a request that closes the connection. */
const versions = (clientId: string, software: string) => [
  ...[software, '!'].flatMap((clientSoftwareName) =>
    encodeRequest(apiVersions, 3, { correlationId: 1, clientId }, { clientSoftwareName, clientSoftwareVersion: software }),
  ),
  login('UNKNOWN', ''),
];

/** What a client sends under a name. The broker closes the connection after each of these inputs. */
const inputs: Readonly<Record<string, (name: string) => readonly Uint8Array[]>> = {
  PLAIN: (name) => [login('PLAIN', `\0${name}\0${invalidText(20_000)}`)],
  'SCRAM-SHA-256': scram('SCRAM-SHA-256'),
  'SCRAM-SHA-512': scram('SCRAM-SHA-512'),
  OAUTHBEARER: (name) => [login('OAUTHBEARER', `n,a=${name},\x01auth=Bearer ${tokenOf(name)}\x01\x01`), ...nextMessage('\x01')],
  'the login of a broker': (name) => [
    login(brokerMechanism, JSON.stringify({ brokerId: 2, secret: 's'.repeat(32), address: { host: name, port: 1 }, padding })),
  ],
  'a join token': (name) => [login(brokerMechanism, JSON.stringify({ joinToken: name, hosts: [name], publicKey: padding }))],
  'an unknown mechanism': (name) => [login(name + padding, '')],
  'HTTP Basic': (name) => http('/v1/topics', localhost, `Authorization: Basic ${btoa(`${name}:${invalidText(20_000)}`)}`),
  'HTTP Bearer': (name) => http('/v1/topics', localhost, `Authorization: Bearer ${tokenOf(name)}`),
  'an HTTP ticket': (name) => http(`/v1/topics/${name}/records?ticket=${name}${padding}`, localhost),
  'an HTTP path': (name) => http(`/${name}?${padding}`, localhost),
  'an HTTP origin': (name) => http('/v1/topics', localhost, `Origin: http://${name}/${padding}`),
  'an HTTP host': (name) => http('/healthz', `Host: ${name}${padding}.localhost`),
  'a client id': (name) => versions(name + padding, 'client'),
  "the name of a client's software": (name) => versions(name, name + padding),
};

keepCertificatesUntilEndOfFile();
const directory = mkdtempSync(join(tmpdir(), 'names-'));
const secureContext = tls.createSecureContext();
let broker: ChildProcess;
let ports: Ports;
let round = 0;

async function ask<Answer>(question: 'measure' | 'charged' | 'freeze'): Promise<Answer> {
  broker.send(question);
  return (await once(broker, 'message'))[0];
}

/** Sends an input, and waits until the broker has responded and closed the connection. */
async function send(socket: net.Socket, input: readonly Uint8Array[]): Promise<void> {
  const closed = new Promise((resolve) => socket.on('error', () => {}).once('close', resolve));
  socket.resume().write(Buffer.concat(input));
  await closed;
  expect(socket.bytesRead, 'bytes of the response').toBeGreaterThan(0);
}

type Visit = (name: string, from: { host: string; localAddress: string }) => Promise<void>;

/** Lets new names visit from a new address. Returns the memory of the broker afterwards. */
async function measureAfterRound(visit: Visit, count: number): Promise<number> {
  const from = { host: '127.0.0.1', localAddress: `127.0.1.${++round}` };
  // Use more than 12 characters, because V8 copies a shorter substring by itself.
  const names = Array.from({ length: count }, (_, index) => `stranger-${round}-number-${index}`);
  while (names.length > 0) await Promise.all(names.splice(0, 10).map((name) => visit(name, from)));
  await until(async () => (await ask('charged')) === 0);
  return (await ask<Measurement>('measure')).retainedBytes;
}

async function expectOnlyNamesKept(kind: string, visit: Visit): Promise<void> {
  // The first round loads and compiles the code.
  const before = await measureAfterRound(visit, 20);
  let after = before;
  for (let index = 0; index < roundCount; index++) after = await measureAfterRound(visit, namesPerRound);
  const bytesPerName = Math.round((after - before) / (roundCount * namesPerRound));

  console.log(`${kind}: ${bytesPerName} bytes per name`);
  expect(bytesPerName).toBeLessThan(maxBytesPerName);
}

// The measurement needs mallinfo2() of the GNU C library.
describe.runIf(process.platform === 'linux')(
  'after a client without a login has gone, the broker keeps no message',
  { timeout: 120_000 },
  () => {
    beforeAll(async () => {
      const keys = join(directory, 'keys.json');
      writeFileSync(keys, JSON.stringify({ keys: [await exportJWK((await generateKeyPair('RS256')).publicKey)] }));
      const authority = createCertificate('/CN=authority');
      const settings = {
        ...keyStores(createCertificate('/CN=broker', { issuer: authority }), authority),
        'listener.security.protocol.map': 'CERTIFICATES:SASL_SSL,TLS:SASL_SSL,TOKENS:SASL_SSL,PLAIN:SASL_PLAINTEXT',
        'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER',
        'sasl.oauthbearer.jwks.endpoint.url': `file://${keys}`,
        'memory.max.bytes': String(2 ** 31),
        'connection.failed.authentication.delay.ms': '0',
      };
      // Keep V8 from compiling and discarding code between two measurements.
      const steadyCode = ['--no-flush-bytecode', '--no-sparkplug', '--no-maglev', '--no-opt'];
      const execArgv = ['--expose-gc', '--no-concurrent-array-buffer-sweeping', ...steadyCode];
      broker = fork(join(import.meta.dirname, 'measured-broker.ts'), [JSON.stringify(settings)], { execArgv });
      [ports] = await once(broker, 'message');
      // Stop the timers that forget failures. A client has the same effect if it repeats each failure now and then.
      await ask('freeze');
    }, 180_000);

    afterAll(() => {
      broker?.kill('SIGKILL');
      rmSync(directory, { recursive: true });
    });

    const connect = (options: tls.ConnectionOptions) =>
      tls.connect({ port: ports.CERTIFICATES, secureContext, rejectUnauthorized: false, ...options });

    test.each(Object.keys(inputs))('with %s', (kind) =>
      expectOnlyNamesKept(kind, (name, from) => send(connect(from), inputs[kind]!(name))),
    );

    test('with a TLS server name', () => {
      // Fill the ClientHello with names of protocols.
      const ALPNProtocols = ['http/1.1', ...Array.from({ length: 100 }, (_, index) => String(index).padEnd(200, 'x'))];
      return expectOnlyNamesKept('a TLS server name', (servername, from) =>
        send(connect({ ...from, servername, ALPNProtocols }), http('/v1/topics', localhost)),
      );
    });
  },
);
