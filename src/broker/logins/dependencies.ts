import type { AuditLog, ClientLogins, ClusterCertificates } from '#security';

export interface LoginDependencies {
  readonly audit: AuditLog;
  readonly clientLogins: ClientLogins;
  /** Undefined unless the cluster has its own CA (`--secure`). */
  readonly certificates: ClusterCertificates | undefined;
}
