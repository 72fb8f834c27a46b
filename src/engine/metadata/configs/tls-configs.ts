import { defineConfig, oneOf, perListener } from './definition.ts';

const withoutEffect = { effect: 'inert' } as const;

/** Configs of TLS, with Kafka's names. */
export const tlsConfigs = [
  defineConfig(
    'ssl.keystore.location',
    'string',
    null,
    'PEM, PKCS12 or JKS file with the private key and the certificate chain of this broker. The key for NAME.crt can be in NAME.key. A changed file is loaded without a restart.',
    perListener,
  ),
  defineConfig('ssl.keystore.password', 'password', null, 'Password of a PKCS12 or JKS file in ssl.keystore.location.', perListener),
  defineConfig('ssl.keystore.type', 'string', 'JKS', 'No effect: the format is detected from the content.', {
    ...withoutEffect,
    ...perListener,
  }),
  defineConfig(
    'ssl.keystore.key',
    'password',
    null,
    'Private key of this broker as PEM text, instead of ssl.keystore.location.',
    perListener,
  ),
  defineConfig(
    'ssl.keystore.certificate.chain',
    'password',
    null,
    'Certificate chain of this broker as PEM text, for ssl.keystore.key.',
    perListener,
  ),
  defineConfig('ssl.key.password', 'password', null, 'Password of an encrypted PEM key, or of the key in a JKS file.', perListener),
  defineConfig(
    'ssl.truststore.location',
    'string',
    null,
    'PEM, PKCS12 or JKS file with the trusted certificates for clients and brokers: roots, issuing CAs or single certificates. A changed file is loaded without a restart.',
    perListener,
  ),
  defineConfig('ssl.truststore.password', 'password', null, 'Password of a PKCS12 or JKS file in ssl.truststore.location.', perListener),
  defineConfig('ssl.truststore.type', 'string', 'JKS', 'No effect: the format is detected from the content.', {
    ...withoutEffect,
    ...perListener,
  }),
  defineConfig(
    'ssl.truststore.certificates',
    'password',
    null,
    'Certificates as PEM text, instead of ssl.truststore.location.',
    perListener,
  ),
  defineConfig(
    'ssl.client.auth',
    'string',
    'none',
    'Whether clients authenticate with a certificate. On SASL_SSL listeners, certificates are optional unless the config is set for the listener.',
    { rule: oneOf('none', 'requested', 'required'), ...perListener },
  ),
  defineConfig(
    'ssl.principal.mapping.rules',
    'string',
    'DEFAULT',
    'Rules that map the subject of a client certificate to a user name: DEFAULT, or RULE:pattern/replacement/ with L or U for lower or upper case.',
    perListener,
  ),
  defineConfig(
    'security.allow.plaintext',
    'boolean',
    false,
    'Whether listeners with TLS also accept connections without TLS and without a login. Use this only while a running cluster changes to TLS.',
  ),
  defineConfig('ssl.protocol', 'string', 'TLSv1.3', 'TLSv1.2 turns off TLS 1.3. Other values have no effect.', perListener),
  defineConfig(
    'ssl.enabled.protocols',
    'list',
    'TLSv1.2,TLSv1.3',
    'TLS versions that clients can use. Versions before TLSv1.2 are not secure, and are ignored with a warning.',
    perListener,
  ),
  defineConfig(
    'ssl.cipher.suites',
    'list',
    '',
    'Ciphers that clients can use. By default, all secure ones. Unknown ciphers are ignored with a warning.',
    perListener,
  ),
  defineConfig(
    'ssl.endpoint.identification.algorithm',
    'string',
    'https',
    'Whether the certificates of other brokers must contain their host names. An empty value disables the check.',
    perListener,
  ),
];
