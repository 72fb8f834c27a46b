import { expect, test } from 'vitest';
import { formatAddress } from '#platform';
import { parseAddress, parsePeers, parsePort } from './addresses.ts';

const own = { hosts: ['localhost', '127.0.0.1', '::1'], ports: [8080] };

test.each([
  { text: 'localhost:8080', host: 'localhost', port: 8080 },
  { text: '10.0.0.7:1', host: '10.0.0.7', port: 1 },
  { text: '[::1]:65535', host: '::1', port: 65535 },
  { text: 'kafka-1.example.org:9092', host: 'kafka-1.example.org', port: 9092 },
])('the address $text does not change when it is parsed and formatted', ({ text, host, port }) => {
  const address = parseAddress('--meta', text);

  expect(address).toEqual({ host, port });
  expect(formatAddress(address)).toBe(text);
});

test.each([
  'localhost',
  ':8080',
  'localhost:',
  'localhost:http',
  '::1:8080',
  'http://localhost:8080',
  'a b:80',
  '',
  'localhost:0',
  'localhost:65536',
  'localhost:-1',
  'localhost:8080/x',
])('the address "%s" is rejected with an error that names the flag and the value', (text) => {
  expect(() => parseAddress('--meta', text)).toThrow(`--meta=${text}: `);
});

test('parsePort accepts port 0 only if the minimum is 0', () => {
  expect(parsePort('--port', '0', 0)).toBe(0);
  expect(() => parsePort('--port', '0')).toThrow('from 1 to 65535');
});

test('--peers accepts spaces as separators, because PowerShell turns commas into spaces', () => {
  expect(parsePeers('a:1 b:2', own)).toEqual(parsePeers('a:1,b:2', own));
});

test('--peers is parsed into a list of addresses, in the given order', () => {
  expect(parsePeers('localhost:8081, localhost:8082,', own)).toEqual({
    peers: [
      { host: 'localhost', port: 8081 },
      { host: 'localhost', port: 8082 },
    ],
    notes: [],
  });
});

test('an empty --peers means a single-broker cluster', () => {
  expect(parsePeers('', own)).toEqual({ peers: [], notes: [] });
});

test.each(['localhost:8080', '127.0.0.1:8080', '[::1]:8080', 'LOCALHOST:8080'])(
  "--peers ignores the broker's own address %s with a warning",
  (entry) => {
    const { peers, notes } = parsePeers(`${entry},localhost:8081`, own);

    expect(peers).toEqual([{ host: 'localhost', port: 8081 }]);
    expect(notes).toEqual([`--peers contains ${entry}, this broker's own address. Ignored.`]);
  },
);

test('--peers accepts a broker on another host that has the same port as this broker', () => {
  expect(parsePeers('10.0.0.2:8080', own).peers).toHaveLength(1);
});

test.each(['localhost:8081,localhost:8081', 'localhost:8081,127.0.0.1:8081'])(
  '--peers=%s is rejected, because it contains the same broker twice',
  (text) => {
    expect(() => parsePeers(text, own)).toThrow('is listed twice');
  },
);
