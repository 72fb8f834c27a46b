import { type Cluster, createRequestError, sendToController } from '#client';
import { alterClientQuotas } from '#protocol/apis/alter-client-quotas.ts';
import { describeClientQuotas } from '#protocol/apis/describe-client-quotas.ts';
import { explainImpossibleUser } from '#security';

/**
 * The user, client id or IP address that a quota applies to. If the name is null, this is the default quota for all users, client ids or IP
 * addresses.
 */
export interface QuotaEntity {
  readonly entityType: string;
  readonly entityName: string | null;
}

export interface Quotas {
  readonly entity: readonly QuotaEntity[];
  readonly values: readonly { readonly key: string; readonly value: number }[];
}

/** Types of entities, in the order in which quotas are shown. */
const entityTypes = ['user', 'client-id', 'ip'];

/**
 * Finds quotas, and sorts them by user, client id and IP address, because brokers return them in hash table order.
 * @param options.isExact whether to return only the quotas of exactly this entity, and no quotas that combine it with another entity
 */
export async function findQuotas(cluster: Cluster, entity: readonly QuotaEntity[], { isExact }: { isExact: boolean }): Promise<Quotas[]> {
  // matchType 0 selects the entity with this name, and matchType 1 selects the default entity.
  const components = entity.map(({ entityType, entityName }) => ({
    entityType,
    matchType: entityName === null ? 1 : 0,
    match: entityName,
  }));
  const { errorCode, errorMessage, entries } = await cluster.send('anyone', describeClientQuotas, { components, strict: isExact });
  if (errorCode !== 'NONE') throw createRequestError('quotas', errorCode, errorMessage);
  const keyOf = ({ entity: parts }: Quotas) =>
    JSON.stringify(
      entityTypes.map((type) => parts.find(({ entityType }) => entityType === type)).map((part) => (part ? part.entityName : 0)),
    );
  return (entries ?? [])
    .map(({ entity: parts, values }) => ({
      entity: parts.toSorted((a, b) => entityTypes.indexOf(a.entityType) - entityTypes.indexOf(b.entityType)),
      values: values.toSorted((a, b) => (a.key < b.key ? -1 : 1)),
    }))
    .sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

/**
 * Sets or removes some quotas of an entity, such as a user. Keeps its other quotas.
 * @param changes new values by name; null removes a quota
 */
export async function alterQuotas(
  cluster: Cluster,
  entity: readonly QuotaEntity[],
  changes: Readonly<Record<string, number | null>>,
  { isDryRun = false }: { readonly isDryRun?: boolean | undefined } = {},
): Promise<void> {
  const ops = Object.entries(changes).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null }));
  if (ops.some(({ remove }) => !remove)) for (const part of entity) refuseUseless(part);
  const request = { entries: [{ entity: [...entity], ops }], validateOnly: isDryRun };
  const { response } = await sendToController(cluster, alterClientQuotas, request, ({ entries }) => entries[0]);
  const { errorCode, errorMessage } = response.entries[0]!;
  if (errorCode !== 'NONE') throw createRequestError(formatQuotaEntity(entity), errorCode, errorMessage);
}

/** Refuses a name that no client has. Unlike in an ACL, `*` does not stand for everyone. */
function refuseUseless(part: QuotaEntity): void {
  const { entityType, entityName: name } = part;
  const fix = 'Set the quota for each name, or as the default';
  const ofUser = entityType === 'user' && name !== null ? explainImpossibleUser(name, fix) : undefined;
  const mistake = name === '*' ? { problem: 'quotas have no patterns', fix } : ofUser;
  if (mistake !== undefined) throw createRequestError(formatQuotaEntity([part]), 'INVALID_REQUEST', `${mistake.problem}. ${mistake.fix}`);
}

const entityNames: Readonly<Record<string, string>> = { user: 'user', 'client-id': 'client id', ip: 'IP address' };

/** Formats the clients of a quota as in "client id reports, user alice". */
export function formatQuotaEntity(entity: readonly QuotaEntity[]): string {
  return [...entity]
    .sort((a, b) => (a.entityType > b.entityType ? -1 : 1))
    .map(({ entityType, entityName }) => {
      const type = entityNames[entityType] ?? entityType;
      return entityName === null ? `each ${type}` : `${type} ${entityName}`;
    })
    .join(', ');
}

/** Converts quotas to JSON, for the HTTP API and for `--json` on the command line. */
export function quotasToJson({ entity, values }: Quotas) {
  return { clients: quotaEntityToJson(entity), quotas: Object.fromEntries(values.map(({ key, value }) => [key, value])) };
}

export function quotaEntityToJson(entity: readonly QuotaEntity[]): Record<string, string | null> {
  return Object.fromEntries(entity.map(({ entityType, entityName }) => [entityType, entityName]));
}
