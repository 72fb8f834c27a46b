import type { Socket } from 'node:net';
import type { Address } from '#platform';
import type { CallerIdentity } from '#transport';
import { connectionOf, type LiveLogin } from '#transport';

/** Identifies the HTTP client for authorization and quotas. Its client id is always "http". */
export function callerOf(socket: Partial<Socket>, login: LiveLogin): CallerIdentity {
  const { remoteAddress, remotePort } = socket;
  const address = remoteAddress === undefined ? undefined : { host: withoutIpv6Prefix(remoteAddress), port: remotePort ?? 0 };
  // Prefer the address recorded when the client connected. A closed socket has none, so ACLs that deny that address would not match.
  const remote = connectionOf(socket)?.remote ?? address;
  return { principal: login.principal, login, clientId: 'http', remote, local: localAddressOf(socket) };
}

/** The broker's address that the HTTP client connected to. Undefined for requests from `inject()`, which have no socket. */
function localAddressOf({ localAddress, localPort }: Partial<Socket>): Address | undefined {
  if (!localAddress || localPort === undefined) return undefined;
  return { host: withoutIpv6Prefix(localAddress), port: localPort };
}

/** Strips the `::ffff:` prefix that IPv4 addresses have on IPv6 sockets. */
function withoutIpv6Prefix(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/, '');
}
