/** The APIs with which brokers renew their certificates, and with which `cluster rotate-ca` replaces the CA. Certificates and keys are PEM. */
import { array, bool, defineApi, int32, string } from '../schema/index.ts';
import { outcome } from './outcome.ts';

/** DescribeCertificates: returns the CAs that a broker trusts, and what its next certificate must contain. */
export const describeCertificates = defineApi({
  key: 10_002,
  name: 'DescribeCertificates',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {},
  response: {
    ...outcome(),
    brokerId: int32(),
    /** Oldest first. */
    authorities: array({ id: string(), certificate: string(), hasKey: bool(), canCrossSign: bool() }),
    /** The CA that has issued the certificate of the broker. */
    issuerId: string(),
    /** Whether the broker's certificate is still accepted by clients that trust only the previous CA. */
    isCrossSigned: bool(),
    hosts: array(string()),
    nextPublicKey: string(),
  },
});

/** IssueCertificate: asks a broker that has the private key of a CA to issue a broker certificate. */
export const issueCertificate = defineApi({
  key: 10_003,
  name: 'IssueCertificate',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: { authorityId: string('identifier'), brokerId: int32(), hosts: array(string('identifier')), publicKey: string('text') },
  response: { ...outcome(), chain: string(), ticketSecret: string() },
});

/** AlterCertificates: carries out one step of a CA rotation on one broker. */
export const alterCertificates = defineApi({
  key: 10_004,
  name: 'AlterCertificates',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    /**
     * - `trust`: adds the CA in `certificates`, with its key in `secret` if this broker is to keep it.
     * - `install`: uses the chain in `certificates` and the ticket secret in `secret`.
     * - `retire`: stops trusting all CAs but the newest.
     * - `finish`: stops sending the cross-signed certificate to clients.
     */
    step: string('identifier'),
    /** The CAs that the broker should have before the step. The step fails if the broker has different CAs. */
    expectedAuthorityIds: array(string('identifier')),
    certificates: string('text'),
    secret: string('text'),
  },
  response: outcome(),
});
