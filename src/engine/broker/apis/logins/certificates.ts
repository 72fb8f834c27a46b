import { KafkaError } from '#protocol';
import { alterCertificates, describeCertificates, issueCertificate } from '#protocol/extensions/certificates.ts';
import type { ClusterCertificates } from '#security';
import { usesTls } from '#transport';
import { auditedClient } from '../../requests/audited-changes.ts';
import { type Context, handler } from '../../requests/handler.ts';
import type { LoginDependencies } from './dependencies.ts';

/** DescribeCertificates: returns this broker's progress in a CA rotation. */
export const handleDescribeCertificates = handler(
  describeCertificates,
  { versions: '0', access: 'alter cluster' },
  (_request, context, dependencies: LoginDependencies) => certificatesForAdmin(context, dependencies).describe(),
);

/**
 * IssueCertificate: issues a broker certificate. An admin can get a certificate for any broker, from any CA. A broker can get only its own
 * certificate, and only from the CA that issued its current certificate. So after a CA rotation, a removed broker cannot get a certificate
 * from the new CA.
 */
export const handleIssueCertificate = handler(
  issueCertificate,
  { versions: '0', access: 'alter cluster' },
  async (request, context, dependencies: LoginDependencies) => {
    const { certificates, audit } = dependencies;
    const { caller } = context;
    const { authorityId, brokerId } = request;
    const isRenewal = caller.brokerId === brokerId && caller.connection && certificates?.authorityIdOf(caller.connection) === authorityId;
    const issued = await (isRenewal ? certificates! : certificatesForAdmin(context, dependencies)).files.issue(authorityId, request);
    audit.change(auditedClient(caller), issueCertificate.name, [`certificate of CA ${authorityId} for broker ${brokerId}`]);
    return { errorCode: 'NONE' as const, ...issued };
  },
);

/** AlterCertificates: one step of `cluster rotate-ca`. */
export const handleAlterCertificates = handler(
  alterCertificates,
  { versions: '0', access: 'alter cluster' },
  async (request, context, dependencies: LoginDependencies) => {
    const certificates = certificatesForAdmin(context, dependencies);
    await certificates.alter(request);
    const trusted = certificates.files.authorities().map(({ id }) => id);
    dependencies.audit.change(auditedClient(context.caller), alterCertificates.name, [
      `${request.step}; the trusted CAs are now ${trusted.join(', ')}`,
    ]);
    return { errorCode: 'NONE' as const };
  },
);

/**
 * Returns the cluster's certificates for an admin request. A user must send the request over TLS, directly to this broker. @throws
 * KafkaError if the request arrived in another way, or if the cluster has no CA of its own
 */
function certificatesForAdmin({ caller }: Context, { certificates }: LoginDependencies): ClusterCertificates {
  if (certificates === undefined)
    throw new KafkaError('INVALID_REQUEST', 'this broker does not use the certificates that --secure creates');
  if (caller.brokerId !== undefined || caller.connection === undefined || !usesTls(caller.connection.listener))
    throw new KafkaError('CLUSTER_AUTHORIZATION_FAILED', 'only a user who connects with TLS can manage certificates');
  return certificates;
}
