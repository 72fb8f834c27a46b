import type { Clock, Environment, Platform } from '#platform';
import type { SecurityFiles } from '#security';
import { InvalidInputError, UserError } from '#util';
import { openSharedFiles } from './create-security-files.ts';
import type { Invitation } from './join-cluster.ts';

/**
 * Whether a broker that has already joined must use the join token again. True if the token names a newer CA. Also true if the broker's
 * certificate is not valid now, and the broker has no CA key to renew it. Otherwise the token is ignored, so that the same command can
 * restart the broker.
 */
export function needsToken(files: SecurityFiles, { authorityId }: Invitation, { clock }: Platform): boolean {
  return files.isBehind(authorityId) || (isOutsideValidity(files, clock) && files.tokenIssuer() === undefined);
}

function isOutsideValidity(files: SecurityFiles, clock: Clock): boolean {
  return files
    .chain()
    .some(({ validFromDate, validToDate }) => clock.now() < validFromDate.getTime() || validToDate.getTime() < clock.now());
}

/**
 * Renews the broker's certificate with the key of the CA, or takes a new certificate from `KAFKA_LITE_CA`. If neither is possible, the
 * broker asks the other brokers once it runs.
 * @throws UserError if the other brokers would reject the certificate
 */
export async function prepareCertificate(
  files: SecurityFiles,
  { id, hosts }: { readonly id: number; readonly hosts: readonly string[] },
  platform: Platform,
  environment: Environment,
): Promise<void> {
  await catchUpWithSharedFiles(files, platform, environment);
  if (files.explainRenewal(id, hosts) === undefined || (await files.renewCertificate(id, hosts))) return;
  const shared = openSharedFiles(platform, environment);
  const [offered] = shared?.chain() ?? [];
  if (offered !== undefined && files.issuerOf(offered) !== undefined) {
    const problem = shared!.explainRenewal(id, []);
    if (problem !== undefined && files.chain().length === 0)
      throw new InvalidInputError(`KAFKA_LITE_CA=${shared!.dataDirectory} is not for broker ${id}: ${problem}.`);
    if (problem === undefined && offered.validFromDate >= (files.chain()[0]?.validFromDate ?? 0))
      await files.install(...shared!.installed()!);
  }
  if (files.hasCertificateFor(id) && !isOutsideValidity(files, platform.clock)) return;
  throw new InvalidInputError(
    `Broker ${id} needs a new certificate, because ${files.explainRenewal(id, []) ?? 'its CA is not valid at this time'}. Check the clock, or start it with a new token in --join=FILE.`,
  );
}

/**
 * If this broker has missed a CA rotation, copies the new files from the directory in `KAFKA_LITE_CA`. The broker cannot use a join token
 * instead, because a cluster with this directory cannot create join tokens.
 */
async function catchUpWithSharedFiles(files: SecurityFiles, platform: Platform, environment: Environment): Promise<void> {
  try {
    const shared = openSharedFiles(platform, environment);
    if (shared !== undefined) await files.catchUpWith(shared);
  } catch (error) {
    // Ignore the error, because a broker with a valid certificate does not need the shared CA directory.
    if (!(error instanceof UserError)) throw error;
  }
}
