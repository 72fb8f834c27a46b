import { parsePassword } from '#text';
import type { SetUp } from './set-up.ts';

const secretsDirectory = '/etc/kafka/secrets';
/** Bitnami's config directories. At startup, Bitnami's image copies the second directory into the first. */
export const bitnamiDirectories = ['/opt/bitnami/kafka/config', '/bitnami/kafka/config'] as const;

/** If a listener uses TLS, fills in the `ssl.*` settings from the variables and file paths that other Kafka images use. */
export function fillCertificates(setUp: SetUp): void {
  const usesTls = [...setUp.protocols().values()].some((protocol) => protocol.endsWith('SSL'));
  fillClientAuth(setUp, usesTls);
  if (!usesTls) return;
  for (const store of ['keystore', 'truststore'] as const) {
    const variable = `KAFKA_SSL_${store.toUpperCase()}_FILENAME`;
    const file = setUp.variable(variable);
    setUp.fill(`ssl.${store}.location`, file && `${secretsDirectory}/${file}`, variable);
  }
  for (const secret of ['keystore', 'truststore', 'key'] as const) {
    const variable = `KAFKA_SSL_${secret.toUpperCase()}_CREDENTIALS`;
    const file = setUp.variable(variable);
    if (file === undefined || setUp.own.has(`ssl.${secret}.password`)) continue;
    const text = setUp.readRequired(`${secretsDirectory}/${file}`, variable);
    setUp.fill(`ssl.${secret}.password`, text && parsePassword(text).password, variable);
  }
  fillBitnamiCertificates(setUp);
  refuseRevocationChecks(setUp);
}

/**
 * Fills in `ssl.client.auth` from Bitnami's variables. If no listener uses TLS, copies only the value `required`, so that the broker warns
 * that the setting has no effect.
 */
function fillClientAuth(setUp: SetUp, usesTls: boolean): void {
  const pattern = /^KAFKA_TLS_(?:(.+)_)?CLIENT_AUTH$/;
  for (const variable of setUp.variablesLike(pattern)) {
    const listener = pattern.exec(variable)![1];
    const prefix = listener === undefined ? '' : `listener.name.${listener.toLowerCase()}.`;
    const value = setUp.variable(variable);
    if (usesTls || value === 'required') setUp.fill(`${prefix}ssl.client.auth`, value, variable);
  }
}

/**
 * Refuses to start if Java's CRL or OCSP check is configured and clients have certificates. Our brokers lack that check, so a revoked
 * certificate could log in.
 */
function refuseRevocationChecks(setUp: SetUp): void {
  const names = [...setUp.own.keys(), ...setUp.filled.keys()];
  if (!names.some((name) => name.endsWith('ssl.client.auth') && setUp.get(name) !== 'none')) return;
  for (const variable of setUp.variablesLike(/^(KAFKA_\w*OPTS|EXTRA_ARGS|JAVA_TOOL_OPTIONS|JDK_JAVA_OPTIONS)$/)) {
    const [option] = /-Dcom\.sun\.net\.ssl\.checkRevocation=["']?true/i.exec(setUp.variable(variable)!) ?? [];
    if (option !== undefined)
      setUp.refuse(
        `${variable}: ${option}: brokers do not check whether a certificate is revoked. Remove it, and deny revoked users with ACLs.`,
      );
  }
}

function fillBitnamiCertificates(setUp: SetUp): void {
  const find = (file: string) => findBitnamiFile(setUp, `certs/${file}`);
  const isPem = setUp.variable('KAFKA_TLS_TYPE')?.toUpperCase() === 'PEM';
  const keyStore = find(isPem ? 'kafka.keystore.pem' : 'kafka.keystore.jks');
  if (keyStore === undefined) return;
  if (!isPem) setUp.fill('ssl.keystore.location', keyStore, keyStore);
  else if (setUp.get('ssl.keystore.location') === undefined) {
    const key = keyStore.replace(/pem$/, 'key');
    setUp.fill('ssl.keystore.certificate.chain', setUp.readRequired(keyStore, 'KAFKA_TLS_TYPE'), keyStore);
    setUp.fill('ssl.keystore.key', setUp.readRequired(key, 'KAFKA_TLS_TYPE'), key);
  }
  const trustStore = setUp.variable('KAFKA_TLS_TRUSTSTORE_FILE') ?? find(`kafka.truststore.${isPem ? 'pem' : 'jks'}`);
  setUp.fill('ssl.truststore.location', trustStore, 'KAFKA_TLS_TRUSTSTORE_FILE');
  const password = setUp.secret('KAFKA_CERTIFICATE_PASSWORD');
  for (const secret of ['keystore', 'truststore', 'key'] as const)
    setUp.fill(`ssl.${secret}.password`, password, 'KAFKA_CERTIFICATE_PASSWORD');
  // Unlike Kafka, Bitnami's image requires certificates of clients by default.
  setUp.fill('ssl.client.auth', 'required', 'KAFKA_TLS_CLIENT_AUTH');
}

/** The path of a file that the user has mounted into one of Bitnami's directories for settings. */
export function findBitnamiFile({ disk }: Pick<SetUp, 'disk'>, file: string): string | undefined {
  return bitnamiDirectories.map((directory) => `${directory}/${file}`).findLast((path) => disk.stat(path) !== undefined);
}

/**
 * Bitnami's image copies mounted files to another directory when it starts. Given the path of such a copy, returns the path of the mounted
 * file. Other paths stay unchanged.
 */
export function beforeBitnamiCopy(files: Pick<SetUp, 'disk'>, path: string): string {
  const prefix = `${bitnamiDirectories[0]}/`;
  return (path.startsWith(prefix) && findBitnamiFile(files, path.slice(prefix.length))) || path;
}
