import type { X509Certificate } from 'node:crypto';
import { wallClockMs } from './node/optimizations/real-timers.ts';

/** TLS settings of an outgoing connection. Certificates and keys are in PEM format. */
export interface ClientTls {
  /** The trusted certificates: roots, issuing CAs, or the server's own. Default: the public authorities that Node includes. */
  readonly ca?: string | Buffer;
  /** Certificate chain of this client, for mutual TLS. */
  readonly cert?: string | Buffer;
  /** Private key of `cert`. */
  readonly key?: string | Buffer;
  /** Password of `key`. */
  readonly passphrase?: string;
  /** Name that the server's certificate must contain. Default: the host of the address. */
  readonly serverName?: string;
  /** Whether the server's certificate must contain the server's name. Default: true. The certificate itself is always verified. */
  readonly verifiesHost?: boolean;
}

/** TLS settings of a server. Certificates and keys are in PEM format. */
export interface ServerTls {
  /** Certificate chain of the server. */
  readonly cert: string;
  readonly key: string;
  /** Password of `key`. */
  readonly passphrase?: string;
  /** The trusted certificates: roots, issuing CAs, or the clients' own certificates. Default: the public authorities that Node includes. */
  readonly ca?: string;
  readonly clientAuth: ClientAuth;
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
  /** Cipher names in the style of OpenSSL or Java, separated by colons. Default: the strong ciphers that Node selects. */
  readonly ciphers?: string;
}

export type TlsVersion = 'TLSv1.2' | 'TLSv1.3';

/**
 * Whether clients must present a certificate from a trusted CA. With 'requested', a client may connect without a certificate, but an
 * invalid certificate ends the connection. With 'optional', an invalid certificate is treated as no certificate.
 */
export type ClientAuth = 'none' | 'optional' | 'requested' | 'required';

/** The verified certificate of a TLS client. */
export interface PeerCertificate {
  /** Subject in the format of Java (RFC 2253, most specific part first), such as `CN=alice,OU=Sales,O=Example`. */
  readonly distinguishedName: string;
  /** The certificate. Its `issuerCertificate` is the certificate of the authority. */
  readonly x509: X509Certificate;
}

/** The clock against which TLS checks the validity of certificates. It is the real time, even if a test has moved the clock of a broker. */
export const certificateClock = { now: () => wallClockMs() };
