import { timingSafeEqual } from 'node:crypto';
import type { Random } from '#platform';
import { deriveSecret } from './keys.ts';

/** Byte positions of the fields in a token: CA id, token id, expiry time in seconds, maximum number of joins, and MAC. */
const layout = { authorityId: 0, id: 16, expiry: 24, maxJoins: 28, mac: 29, end: 45 } as const;
const validityMs = 30 * 60_000;
export const maxJoinsPerToken = 100;

/** The public content of a join token. */
export interface JoinToken {
  /** The CA of the cluster. A new broker sends the token only to a broker that has a certificate of this CA. */
  readonly authorityId: string;
  /** A random id, which identifies the token in the audit log. */
  readonly id: string;
  /** Milliseconds since 1970. */
  readonly expiresAt: number;
  readonly maxJoins: number;
}

/** The broker that creates a token. No other broker accepts the token, so this broker can count all uses of the token by itself. */
export interface TokenIssuer {
  readonly brokerId: number;
  readonly authority: { readonly id: string; readonly key: string };
}

/**
 * Creates a token with which `maxJoins` brokers can join the cluster within 30 minutes. The token is protected by a MAC that is based on
 * the CA's key. So a CLI command can create a token without contacting the running broker.
 * @param options.now milliseconds since 1970
 */
export function createJoinToken(issuer: TokenIssuer, options: { maxJoins: number; now: number; random: Random }): string {
  const content = Buffer.alloc(layout.mac);
  content.write(issuer.authority.id, layout.authorityId, 'hex');
  content.set(options.random.bytes(layout.expiry - layout.id), layout.id);
  content.writeUInt32BE(Math.floor((options.now + validityMs) / 1000), layout.expiry);
  content.writeUInt8(options.maxJoins, layout.maxJoins);
  return Buffer.concat([content, macOf(content, issuer)]).toString('base64url');
}

/** Reads a token without verifying it. Returns undefined if the text does not have the format of a token. */
export function parseJoinToken(text: string): JoinToken | undefined {
  const bytes = Buffer.from(text, 'base64url');
  if (!/^[\w-]+$/.test(text) || bytes.length !== layout.end) return undefined;
  return {
    authorityId: bytes.toString('hex', layout.authorityId, layout.id),
    id: bytes.toString('hex', layout.id, layout.expiry),
    expiresAt: bytes.readUInt32BE(layout.expiry) * 1000,
    maxJoins: bytes.readUInt8(layout.maxJoins),
  };
}

/** Returns the content of a token if this broker has created it, even if it has expired. Otherwise returns undefined. */
export function verifyJoinToken(text: string, issuer: TokenIssuer): JoinToken | undefined {
  const token = parseJoinToken(text);
  const bytes = Buffer.from(text, 'base64url');
  return token && timingSafeEqual(bytes.subarray(layout.mac), macOf(bytes.subarray(0, layout.mac), issuer)) ? token : undefined;
}

function macOf(content: Buffer, { brokerId, authority }: TokenIssuer): Buffer {
  return deriveSecret(authority.key, `join token of broker ${brokerId}`, content).subarray(0, layout.end - layout.mac);
}
