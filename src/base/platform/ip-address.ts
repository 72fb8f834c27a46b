import { BlockList, isIP } from 'node:net';

/** Whether a string is an IPv4 or IPv6 address. False for host names, and for networks such as 10.0.0.0/8. */
export function isIpAddress(text: string): boolean {
  return isIP(text) !== 0;
}

/** A range of IP addresses. */
export interface IpNetwork {
  /** Whether an address is in this network. As in Apache Kafka, an IPv6 network contains no IPv4 addresses. */
  includes(address: string): boolean;
}

/** Parses a network in CIDR notation, such as 10.0.0.0/8 or fd00::/8. Returns undefined for any other text. */
export function parseIpNetwork(text: string): IpNetwork | undefined {
  const [, base = '', bits] = /^([^/%]+)\/(\d{1,3})$/.exec(text) ?? [];
  const version = isIP(base);
  if (version === 0 || Number(bits) > (version === 4 ? 32 : 128)) return undefined;
  const family = version === 4 ? 'ipv4' : 'ipv6';
  const addresses = new BlockList();
  addresses.addSubnet(base, Number(bits), family);
  return { includes: (address) => isIP(address) === version && addresses.check(address, family) };
}

/** Expands an IPv6 address to the form that Java prints, such as `0:0:0:0:0:0:0:1`, because Kafka's ACLs contain this form. */
export function normalizeIpAddress(host: string): string {
  if (!host.includes(':')) return host;
  const [head = '', tail] = host.toLowerCase().replace(/%.*$/, '').split('::');
  const groupsOf = (text = '') => text.split(':').filter((group) => group !== '');
  const [first, last] = [groupsOf(head), groupsOf(tail)];
  const missing = tail === undefined ? 0 : Math.max(0, 8 - first.length - last.length);
  return [...first, ...Array<string>(missing).fill('0'), ...last].map((group) => group.replace(/^0+(?=.)/, '')).join(':');
}

/**
 * Returns the network that identifies a client: its IPv4 address, or the first 64 bits of its IPv6 address. The other bits are ignored,
 * because one machine can use every address in a /64 network.
 */
export function networkOf(host: string): string {
  return host.includes(':') ? `${normalizeIpAddress(host).split(':').slice(0, 4).join(':')}::` : host;
}
