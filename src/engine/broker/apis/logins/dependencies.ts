import type { AuditLog, ClientLogins, ClusterCertificates } from '#security';
import type { CommonDependencies } from '../../requests/handler.ts';

export interface LoginDependencies extends CommonDependencies {
  readonly audit: AuditLog;
  readonly clientLogins: ClientLogins;
  /** Undefined unless the cluster has its own CA (`--secure`). */
  readonly certificates?: ClusterCertificates | undefined;
}
