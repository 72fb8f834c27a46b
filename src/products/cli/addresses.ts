import { type Address, maxPort } from '#platform';
import { hideSecret } from '#util';
import { UsageError } from './cli-error.ts';
import { parseInteger, parseIntegerFlag } from './integer-flag.ts';

/** Loopback host names and addresses. They are interchangeable: `localhost:8080` and `127.0.0.1:8080` are the same broker. */
const loopbackNames: ReadonlySet<string> = new Set(['localhost', '127.0.0.1', '::1']);

/** Parses host:port. An IPv6 host needs brackets. @throws UsageError naming the flag */
export function parseAddress(flag: string, text: string): Address {
  const match = /^(?:\[([0-9a-fA-F:.%]+)\]|([^\s:/[\]]+)):([0-9]+)$/.exec(text);
  if (match === null)
    throw new UsageError(flag, hideSecret(text), 'not an address', 'Use host:port, for example localhost:8080 or [::1]:8080');
  return { host: (match[1] ?? match[2])!, port: parsePort(flag, match[3]!, 1, text) };
}

/** Parses a port number. If `min` is 0, port 0 is also valid: the system then chooses a free port. @throws UsageError naming the flag */
export function parsePort(flag: string, text: string, min = 1, flagValue = text): number {
  const port = parseInteger(text);
  if (port === undefined || port < min || port > maxPort)
    throw new UsageError(flag, flagValue, `must be a port number from ${min} to ${maxPort}`);
  return port;
}

/**
 * Parses the comma-separated addresses of the other brokers. Users often pass the same list to every broker, so the list may contain this
 * broker's own address. That address is ignored with a warning.
 * @param own the hosts and ports of this broker
 * @throws UsageError for an invalid or duplicate address
 */
export function parsePeers(
  text: string,
  own: { hosts: readonly string[]; ports: readonly number[] },
  flag = '--peers',
): { peers: Address[]; notes: string[] } {
  const peers: Address[] = [];
  const notes: string[] = [];
  for (const entry of splitAddresses(text)) {
    const address = parseAddress(flag, entry);
    if (isOwnAddress(address, own)) {
      notes.push(`${flag} contains ${entry}, this broker's own address. Ignored.`);
      continue;
    }
    if (peers.some((peer) => isSameAddress(peer, address))) {
      throw new UsageError(flag, text, `${entry} is listed twice`, 'List each of the other brokers once');
    }
    peers.push(address);
  }
  return { peers, notes };
}

function isOwnAddress(address: Address, own: { hosts: readonly string[]; ports: readonly number[] }): boolean {
  return own.ports.includes(address.port) && own.hosts.some((host) => isSameHost(host, address.host));
}

function isSameAddress(a: Address, b: Address): boolean {
  return a.port === b.port && isSameHost(a.host, b.host);
}

function isSameHost(a: string, b: string): boolean {
  const [first, second] = [a.toLowerCase(), b.toLowerCase()];
  return first === second || (loopbackNames.has(first) && loopbackNames.has(second));
}

/** Splits a list of addresses at commas and spaces. PowerShell turns commas into spaces when it calls npm's script for this program. */
export function splitAddresses(text: string): string[] {
  return text.split(/[,\s]+/).filter((entry) => entry !== '');
}

/** Parses the argument `<id>` of a command. @throws UsageError */
export function parseBrokerId(text: string): number {
  return parseNodeId('<id>', text);
}

const maxNodeId = 2 ** 31 - 1;

/** Parses the broker id of a flag. @throws UsageError */
export function parseNodeId(flag: string, text: string): number {
  return parseIntegerFlag(flag, text, 0, maxNodeId);
}
