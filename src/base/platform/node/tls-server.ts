import type { Socket } from 'node:net';
import type tls from 'node:tls';
import { NetworkError } from '../network-errors.ts';
import type { PeerCertificate, ServerTls } from '../tls.ts';
import { errorCode } from './disk-error.ts';
import { subjectOf } from './distinguished-name.ts';
import { setTimeout } from './optimizations/real-timers.ts';
import { createNodeTlsServer } from './tls-options.ts';

/** Maximum bytes of an unfinished handshake. OpenSSL would accept messages of 128 KiB. Java also limits a message to 32 KiB. */
const maxHandshakeBytes = 32 * 1024;
/** Node has no event for the bytes of a handshake, so their number is read at this interval. */
const sizeCheckIntervalMs = 100;

/** A TLS handshake that a {@link TlsServer} performs. */
export interface Handshake {
  /** @param certificate the verified certificate of the client; undefined if it has none */
  onSecure(socket: tls.TLSSocket, certificate: PeerCertificate | undefined): void;
  /** Called once if the handshake fails or the client disconnects. The socket is closed. */
  onFailed(error: NetworkError): void;
}

/**
 * Performs TLS handshakes on accepted connections, as the server. It opens no port. Its certificates can be replaced while connections are
 * open.
 */
export class TlsServer {
  /** Whether clients may send certificates. OpenSSL parses and verifies all of them, even if they are not trusted. */
  readonly asksForCertificates: boolean;
  /** Handshakes in progress, by the socket of the connection. */
  readonly #handshakes = new WeakMap<object, Handshake>();
  #server: tls.Server;

  /** @throws if the certificate, the key or the ciphers are not valid */
  constructor(settings: ServerTls) {
    this.asksForCertificates = settings.clientAuth !== 'none';
    this.#server = this.#createServer(settings);
  }

  /** Changes the settings for new connections. @throws if they are not valid; the old settings stay in effect */
  update(settings: ServerTls): void {
    this.#server = this.#createServer(settings);
  }

  /** Starts a handshake. If the caller has already read bytes from the client, it must first put them back with `socket.unshift`. */
  accept(socket: Socket, handshake: Handshake): void {
    this.#handshakes.set(socket, handshake);
    // Forbid half-open connections during the handshake: a client that closes its side now has abandoned the handshake. They are allowed
    // again afterwards, because a client may then close its side and still wait for responses.
    socket.allowHalfOpen = false;
    this.#server.emit('connection', socket);
    const checkSize = (): void => {
      if (!this.#handshakes.has(socket) || socket.destroyed) return;
      if (socket.bytesRead <= maxHandshakeBytes) return void setTimeout(checkSize, sizeCheckIntervalMs).unref();
      this.#handshakes.delete(socket);
      handshake.onFailed(new NetworkError('EPROTO', `the ClientHello and the client's certificates exceed ${maxHandshakeBytes} bytes`));
      socket.destroy();
    };
    checkSize();
  }

  #createServer(settings: ServerTls): tls.Server {
    const { clientAuth } = settings;
    const server = createNodeTlsServer(settings);
    server.on('secureConnection', (socket) => {
      socket.allowHalfOpen = true;
      // Apache Kafka refuses a second handshake too. Its messages would escape the limits of the first.
      socket.disableRenegotiation();
      const handshake = this.#takeHandshake(socket);
      const x509 = clientAuth === 'none' ? undefined : socket.getPeerX509Certificate();
      if (x509 === undefined || (!socket.authorized && clientAuth === 'optional')) {
        handshake?.onSecure(socket, undefined);
      } else if (socket.authorized) {
        handshake?.onSecure(socket, { distinguishedName: subjectOf(x509.raw), x509 });
      } else {
        handshake?.onFailed(explainFailure(socket, undefined));
        socket.destroy();
      }
    });
    server.on('tlsClientError', (error, socket) => {
      this.#takeHandshake(socket)?.onFailed(explainFailure(socket, error));
      socket.destroy();
    });
    return server;
  }

  #takeHandshake(socket: tls.TLSSocket): Handshake | undefined {
    const parent = parentOf(socket);
    const handshake = this.#handshakes.get(parent);
    this.#handshakes.delete(parent);
    return handshake;
  }
}

/** Returns the underlying socket of a TLS socket. Node has no public property for it. Without `_parent`, no connection would work. */
function parentOf(socket: tls.TLSSocket): Socket {
  return (socket as unknown as { _parent: Socket })._parent;
}

const failures: readonly (readonly [pattern: RegExp, explanation: string])[] = [
  [
    /alert (unknown ca|bad certificate|certificate unknown|certificate expired)/,
    "the client does not accept this broker's certificate. Check ssl.truststore.location (ca) in the client, and that the certificate contains the host name that the client uses",
  ],
  [/unsupported protocol|protocol version/, 'the client does not support TLS 1.2 or 1.3, or not the versions in ssl.enabled.protocols'],
  [/no shared cipher|no suitable signature/, 'the client supports none of the ciphers in ssl.cipher.suites'],
  [/did not return a certificate/, 'the client has no certificate, but ssl.client.auth=required. Set ssl.keystore.location in the client'],
  [/socket hang up|ECONNRESET/, 'the client closed the connection during the handshake'],
];

/** Explains why a handshake failed, and what to change. */
function explainFailure(socket: tls.TLSSocket, error: Error | undefined): NetworkError {
  const reason = socket.authorizationError as unknown as string | null | undefined;
  if (reason && !/alert|did not return/.test(error?.message ?? ''))
    return new NetworkError(reason, `the client's certificate is not valid (${reason}). Check ssl.truststore.location of this broker`);
  const text = error?.message ?? '';
  const known = failures.find(([pattern]) => pattern.test(text))?.[1];
  return new NetworkError(errorCode(error) ?? 'EPROTO', known ?? text, { cause: error });
}
