/**
 * The most memory that a connection can hold before its login. test/end-to-end/security/unauthenticated/ measures these values with the
 * worst inputs that a broker accepts.
 */

const KiB = 1024;

/** Maximum size of a request before the login, on a listener without access tokens. A broker's proof needs about 2 KiB. */
export const smallLoginFrameBytes = 8 * KiB;

/** Memory of a connection that waits for a place, without the bytes that it has sent. */
export const waitingConnectionBytes = 5 * KiB;

/** Memory of a socket that is no longer read: Node's buffers, and the kernel's, which count towards the limit of a container. */
export const pausedSocketBytes = 384 * KiB;

/** Memory of a TLS connection with the largest HTTP request that needs no login, and further requests behind it. */
const connectionBytes = 360 * KiB;
/** Copies of a SASL message: its bytes, and its text with two bytes per character. */
const copiesOfMessage = 3;
/** A handshake may have 32 KiB of certificates, and OpenSSL needs up to 20 times as much to parse them. */
const certificateBytes = 640 * KiB;

/** Memory of one place for a login. It does not depend on what the client sends. */
export function placeBytesOf(listener: { readonly maxLoginFrameBytes: number; readonly asksForCertificates: boolean }): number {
  return connectionBytes + copiesOfMessage * listener.maxLoginFrameBytes + (listener.asksForCertificates ? certificateBytes : 0);
}
