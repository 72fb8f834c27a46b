import type { MetadataImage } from '#metadata';
import type { Logger } from '#platform';
import type { Api, ErrorName, RequestOf, ResponseInput } from '#protocol';
import type { AuditedClient, AuditLog } from '#security';
import type { Steps } from '#util';
import type { Caller } from './caller.ts';
import { type Changes, changesByApi } from './change-descriptions.ts';

/** Maximum number of rejected changes that the audit line of a request lists. Further changes are only counted. */
const maxRejectedChanges = 10;
/** Maximum number of changes that the audit log writes at once. A write cannot yield to the event loop, so it must be short. */
const maxUnwrittenChanges = 1_000;

/** Errors after which a change may still take effect, for example after a failover. */
const uncertainErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'REQUEST_TIMED_OUT',
  'UNKNOWN_SERVER_ERROR',
  'NOT_CONTROLLER',
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'NOT_LEADER_OR_FOLLOWER',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'KAFKA_STORAGE_ERROR',
]);

/** Whether the dispatcher passes the responses of an API to {@link auditResponse}. */
export function isAudited({ key }: Api): boolean {
  return changesByApi.has(key);
}

/**
 * Writes the changes of a request to the audit log. Called on the broker that runs the handler, so direct, forwarded and HTTP requests are
 * all audited alike.
 * @param response 'close' or null if the request failed without a response
 */
export function* auditResponse<A extends Api>(
  api: A,
  request: RequestOf<A>,
  response: ResponseInput<A> | 'close' | null,
  caller: Caller,
  { audit, log, image }: { readonly audit: AuditLog; readonly log: Logger; readonly image: () => MetadataImage },
): Steps<void> {
  if (response === null || response === 'close' || (request as { validateOnly?: boolean }).validateOnly) return;
  const current = image();
  yield;
  try {
    yield* auditChanges(api, changesByApi.get(api.key)!(request, response, current, caller), caller, audit);
  } catch (error) {
    // An error here is a bug in the audit code. The changes may have taken effect, so the client still gets its response, and the audit log
    // still gets a line.
    log.warn({ api: api.name, error: String(error) }, 'could not describe a change for the audit log');
    audit.change(auditedClient(caller), api.name, ['unknown changes']);
  }
}

/**
 * Logs the changes that took effect, the changes with an unknown outcome, and the rejected changes. Omits changes that ACLs denied, because
 * the authorizer logs those.
 */
export function* auditChanges(api: Api, changes: Changes, caller: Caller, audit: AuditLog): Steps<void> {
  const accepted: string[] = [];
  const rejected: string[] = [];
  let rejectedCount = 0;
  // An error message can quote the value of a config, so only the code is logged.
  let rejection: ErrorName | undefined;
  for (const change of changes) {
    yield;
    if (change === undefined) continue;
    const { outcome, describe } = change;
    const { errorCode = 'NONE' } = outcome;
    if (errorCode === 'NONE') accepted.push(describe());
    else if (uncertainErrors.has(errorCode)) accepted.push(`${describe()} (unconfirmed: ${errorCode})`);
    else if (!errorCode.endsWith('AUTHORIZATION_FAILED')) {
      rejection ??= errorCode;
      if (++rejectedCount <= maxRejectedChanges) rejected.push(describe());
    }
    if (accepted.length === maxUnwrittenChanges) audit.change(auditedClient(caller), api.name, accepted.splice(0));
  }
  if (accepted.length > 0) audit.change(auditedClient(caller), api.name, accepted);
  if (rejectedCount > maxRejectedChanges) rejected.push(`${rejectedCount - maxRejectedChanges} more changes`);
  if (rejection !== undefined) audit.rejectedChange(auditedClient(caller), api.name, rejected, rejection);
}

/** The client of a request, as audit lines name it. */
export function auditedClient({ principal, remote }: Caller): AuditedClient {
  return { principal, host: remote?.host };
}
