import { type KeyObject, X509Certificate } from 'node:crypto';
import type { PeerCertificate } from '#platform';
import { brokerDistinguishedName } from './names.ts';

/** Recognizes the certificates that the cluster's own CA has issued to brokers. */
export class BrokerCertificates {
  readonly #authorityKey: KeyObject;

  /** @param authority the certificate of the CA as PEM */
  constructor(authority: string) {
    this.#authorityKey = new X509Certificate(authority).publicKey;
  }

  isBroker({ distinguishedName, x509 }: PeerCertificate): boolean {
    return distinguishedName === brokerDistinguishedName && x509.verify(this.#authorityKey);
  }
}
