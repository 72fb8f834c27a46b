import { isIpAddress } from '#platform';
import { asKafkaError, type ErrorName, inJavaMapOrder, KafkaError } from '#protocol';
import {
  type AlterClientQuotasRequest,
  type AlterClientQuotasResponseInput,
  alterClientQuotas as api,
} from '#protocol/apis/alter-client-quotas.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { escapeUserInput } from '../configs/parse.ts';
import {
  javaHashOfQuotaEntity,
  normalizeQuotaEntity,
  type QuotaEntity,
  quotaEntityParts,
  quotaEntityTypes,
  toQuotaEntity,
} from '../image/client-quotas.ts';
import { changedClientQuotas, defineControllerApi, errorFields, withErrorIfSuccessful } from './controller-api.ts';
import { findDuplicate } from './find-duplicate.ts';
import type { ControllerState, Decision, Warning } from './state.ts';

type Entry = AlterClientQuotasRequest['entries'][number];

/** The maximum value of each quota type; undefined if there is no maximum. Quotas that have a maximum must be whole numbers. */
const clientQuotas: ReadonlyMap<string, number | undefined> = new Map([
  ['producer_byte_rate', 2 ** 63],
  ['consumer_byte_rate', 2 ** 63],
  ['request_percentage', undefined],
  ['controller_mutation_rate', undefined],
]);
const ipQuotas: ReadonlyMap<string, number | undefined> = new Map([['connection_creation_rate', 2 ** 31 - 1]]);
/** Kafka accepts numbers this close to a whole number, because the tools send each quota as a floating-point number. */
const maxRoundingError = 1e-6;
/** Matches host names. Text with only digits and dots does not match, because it is a mistyped IP address. */
const hostNamePattern = /^(?![\d.]+$)[\w.-]{1,255}$/;

/**
 * AlterClientQuotas: sets and removes quotas. If one quota of an entity is invalid, all quotas of this entity stay unchanged. If a request
 * contains an entity twice, the first entry takes effect, as in Kafka. The response then has a single result for the entity:
 * INVALID_REQUEST.
 */
export function alterClientQuotas(state: ControllerState, request: AlterClientQuotasRequest): Decision<AlterClientQuotasResponseInput> {
  const records: MetadataRecord[] = [];
  const warnings: Warning[] = [];
  const results = new Map<string, { errorCode: ErrorName; errorMessage: string | null; entity: Entry['entity'] }>();
  for (const { entity: requested, ops } of request.entries) {
    const entity = normalizeQuotaEntity(requested);
    const key = JSON.stringify(entity.map(({ entityType, entityName }) => [entityType, entityName]));
    try {
      if (results.has(key))
        throw new KafkaError(
          'INVALID_REQUEST',
          'the request contains this quota entity more than once; only its first entry was processed',
        );
      records.push(...alterEntity(state, { entity, ops }));
      results.set(key, { errorCode: 'NONE', errorMessage: null, entity });
      if (entity.length < requested.length)
        warnings.push({ fields: { entity }, message: 'a quota entity has several names of one type; only the last one counts' });
    } catch (thrown) {
      results.set(key, { ...errorFields(asKafkaError(thrown)), entity });
    }
  }
  const response = { throttleTimeMs: 0, entries: inJavaMapOrder([...results.values()], ({ entity }) => javaHashOfQuotaEntity(entity), 16) };
  return request.validateOnly ? { records: [], response } : { records, response, warnings };
}

/** @throws KafkaError INVALID_REQUEST */
function alterEntity({ image }: ControllerState, { entity: requested, ops }: Entry): MetadataRecord[] {
  const entity = checkEntity(requested);
  const repeated = findDuplicate(ops.map(({ key }) => key));
  if (repeated !== undefined)
    throw new KafkaError('INVALID_REQUEST', `the request contains quota ${escapeUserInput(repeated)} of this entity more than once`);
  const current = image.clientQuotas.of(entity);
  return ops.flatMap(({ key, value, remove }): MetadataRecord[] => {
    if (!remove) checkQuota(entity, key, value);
    if (remove ? !current.has(key) : current.get(key) === value) return [];
    return [{ name: 'ClientQuotaRecord', value: { entity: quotaEntityParts(entity), key, value: remove ? 0 : value, remove } }];
  });
}

function checkEntity(parts: Entry['entity']): QuotaEntity {
  const refuse = (why: string) => new KafkaError('INVALID_REQUEST', why);
  if (parts.length === 0) throw refuse('the quota entity is empty');
  const empty = parts.find(({ entityName }) => entityName === '');
  if (empty !== undefined) throw refuse(`the ${escapeUserInput(empty.entityType)} of the quota has an empty name`);
  const entity = toQuotaEntity(parts);
  if (entity === undefined) throw refuse(`the quota entity has an unknown type; the types are ${quotaEntityTypes.join(', ')}`);
  const { user, clientId, ip } = entity;
  if (ip !== undefined && (user !== undefined || clientId !== undefined))
    throw refuse('a quota entity cannot combine ip with user or client-id');
  if (typeof ip === 'string' && !isIpAddress(ip) && !hostNamePattern.test(ip))
    throw refuse(`${escapeUserInput(ip)} is neither an IP address nor a host name`);
  return entity;
}

function checkQuota(entity: QuotaEntity, name: string, value: number): void {
  const quotas = entity.ip === undefined ? clientQuotas : ipQuotas;
  const refuse = (why: string) => new KafkaError('INVALID_REQUEST', `quota ${escapeUserInput(name)}=${value}: ${why}`);
  if (!quotas.has(name)) throw refuse(`this entity can have only the quotas ${[...quotas.keys()].join(', ')}`);
  if (!Number.isFinite(value) || value <= 0) throw refuse('must be a number greater than 0');
  const max = quotas.get(name);
  if (max === undefined) return;
  if (value > max) throw refuse(`must be at most ${max}`);
  if (Math.abs(Math.round(value) - value) > maxRoundingError) throw refuse('must be a whole number');
}

export const alterClientQuotasApi = defineControllerApi({
  api,
  versions: '0-1',
  access: 'alter-configs cluster',
  sender: 'client',
  decide: alterClientQuotas,
  allBrokers: {
    names: () => changedClientQuotas,
    withError: (response, error) => ({ ...response, entries: response.entries.map((row) => withErrorIfSuccessful(row, error)) }),
  },
  failed: ({ entries }, error) => ({ throttleTimeMs: 0, entries: entries.map(({ entity }) => ({ entity, ...errorFields(error) })) }),
});
