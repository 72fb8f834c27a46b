import { javaHashOfQuotaEntity, normalizeQuotaEntity, type QuotaEntity, quotaEntityParts, quotaEntityTypes } from '#metadata';
import { inJavaMapOrder, javaHashCode, KafkaError, type ResponseInput } from '#protocol';
import { type DescribeClientQuotasRequest, describeClientQuotas } from '#protocol/apis/describe-client-quotas.ts';
import { handler } from '../../requests/handler.ts';
import type { AdminDependencies } from './dependencies.ts';

type FilterComponent = DescribeClientQuotasRequest['components'][number];

const matchTypes = { exact: 0, default: 1, any: 2 } as const;

/** DescribeClientQuotas: returns the quotas of all entities that match a filter. */
export const handleDescribeClientQuotas = handler(
  describeClientQuotas,
  {
    versions: '0-1',
    access: 'describe-configs cluster',
    afterCatchUp: true,
    failed: (_, error) => ({ throttleTimeMs: 0, errorCode: error.errorName, errorMessage: error.message, entries: null }),
  },
  ({ components, strict }, _context, { image }: AdminDependencies): ResponseInput<typeof describeClientQuotas> => {
    validateFilter(components);
    const found = image()
      .clientQuotas.all()
      .filter(({ entity }) => matches(entity, components, strict));
    const entries = found.map(({ entity, values }) => ({
      entity: normalizeQuotaEntity(quotaEntityParts(entity)),
      values: inJavaMapOrder([...values], ([key]) => javaHashCode(key)).map(([key, value]) => ({ key, value })),
    }));
    const ordered = inJavaMapOrder(entries, ({ entity }) => javaHashOfQuotaEntity(entity), 16);
    return { throttleTimeMs: 0, errorCode: 'NONE', errorMessage: '', entries: ordered };
  },
);

/** Whether an entity has all types and names of a filter. With a strict filter, it must have no other types. */
function matches(entity: QuotaEntity, components: readonly FilterComponent[], strict: boolean): boolean {
  const parts = quotaEntityParts(entity);
  if (strict && parts.length !== components.length) return false;
  return components.every(({ entityType, matchType, match }) =>
    parts.some((part) => part.entityType === entityType && (matchType === matchTypes.any || part.entityName === match)),
  );
}

/** @throws KafkaError INVALID_REQUEST; UNSUPPORTED_VERSION for an unknown entity type */
function validateFilter(components: readonly FilterComponent[]): void {
  for (const component of components) validateFilterComponent(component);
  const types = components.map(({ entityType }) => entityType);
  const unknown = types.find((type) => !quotaEntityTypes.some((known) => known === type));
  if (unknown !== undefined) {
    throw new KafkaError('UNSUPPORTED_VERSION', `quota entity type ${unknown} is unknown: use ${quotaEntityTypes.join(', ')}`);
  }
  if (new Set(types).size !== types.length)
    throw new KafkaError('INVALID_REQUEST', 'the quota filter contains an entity type more than once');
  if (types.includes('ip') && types.length > 1) {
    throw new KafkaError('INVALID_REQUEST', 'the quota filter cannot combine entity type ip with user or client-id');
  }
}

function validateFilterComponent({ entityType, matchType, match }: FilterComponent): void {
  if (entityType === '') throw new KafkaError('INVALID_REQUEST', 'the quota filter contains an empty entity type');
  if (matchType === matchTypes.exact && match === null)
    throw new KafkaError('INVALID_REQUEST', `the quota filter for ${entityType} has match type 0 (exact), so it needs a name`);
  if (matchType === matchTypes.default && match !== null)
    throw new KafkaError('INVALID_REQUEST', `the quota filter for ${entityType} has match type 1 (default), so it must not have a name`);
  if (matchType === matchTypes.any && match !== null)
    throw new KafkaError('INVALID_REQUEST', `the quota filter for ${entityType} has match type 2 (any), so it must not have a name`);
  if (!Object.values<number>(matchTypes).includes(matchType))
    throw new KafkaError('INVALID_REQUEST', `the quota filter for ${entityType} has unknown match type ${matchType}: use 0, 1 or 2`);
}
