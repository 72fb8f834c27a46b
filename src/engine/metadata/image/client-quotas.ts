import { inJavaMapOrder, javaHashCode } from '#protocol';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { PersistentMap } from './persistent-map.ts';

/**
 * The clients that a quota applies to: a user, a client id, both, or an IP address. null stands for the default, which applies to all names
 * without their own quota.
 */
export interface QuotaEntity {
  readonly user?: string | null;
  readonly clientId?: string | null;
  readonly ip?: string | null;
}

export interface ClientQuotas {
  readonly entity: QuotaEntity;
  /** Quotas by name, such as `producer_byte_rate`. */
  readonly values: ReadonlyMap<string, number>;
}

export interface ClientQuotasImage {
  readonly size: number;
  /** The quotas that are set for exactly this entity. */
  of(entity: QuotaEntity): ReadonlyMap<string, number>;
  all(): readonly ClientQuotas[];
}

/** A part of a quota entity in requests and records: its type, and its name or null for the default. */
export interface QuotaEntityPart {
  readonly entityType: string;
  readonly entityName: string | null;
}

const fieldsByType = { user: 'user', 'client-id': 'clientId', ip: 'ip' } as const satisfies Record<string, keyof QuotaEntity>;
type QuotaEntityType = keyof typeof fieldsByType;

export const quotaEntityTypes = Object.keys(fieldsByType) as readonly QuotaEntityType[];

/** Converts the entity of a record or request. Returns undefined if it is empty, or contains an unknown or repeated type. */
export function toQuotaEntity(parts: readonly QuotaEntityPart[]): QuotaEntity | undefined {
  const entity: { -readonly [Field in keyof QuotaEntity]: QuotaEntity[Field] } = {};
  for (const { entityType, entityName } of parts) {
    if (!Object.hasOwn(fieldsByType, entityType)) return undefined;
    const field = fieldsByType[entityType as QuotaEntityType];
    if (entity[field] !== undefined) return undefined;
    entity[field] = entityName;
  }
  return parts.length === 0 ? undefined : entity;
}

export function quotaEntityParts(entity: QuotaEntity): { entityType: string; entityName: string | null }[] {
  return quotaEntityTypes.flatMap((entityType) => {
    const entityName = entity[fieldsByType[entityType]];
    return entityName === undefined ? [] : [{ entityType, entityName }];
  });
}

/**
 * Removes repeated types from an entity, and orders its parts as in Kafka's responses. If a type is repeated, its last name wins, as in
 * Kafka.
 */
export function normalizeQuotaEntity(parts: readonly QuotaEntityPart[]): QuotaEntityPart[] {
  const distinct = [...new Map(parts.map((part) => [part.entityType, part])).values()];
  return inJavaMapOrder(distinct, ({ entityType }) => javaHashCode(entityType));
}

/** The hash code of an entity in Apache Kafka, which determines the order of entities in responses. */
export function javaHashOfQuotaEntity(parts: readonly QuotaEntityPart[]): number {
  return parts.reduce((sum, { entityType, entityName }) => (sum + (javaHashCode(entityType) ^ javaHashCode(entityName ?? ''))) | 0, 31);
}

const noQuotas: ReadonlyMap<string, number> = new Map();

export class ClientQuotasMap implements ClientQuotasImage {
  static readonly empty = new ClientQuotasMap(PersistentMap.empty());
  readonly #byEntity: PersistentMap<string, ClientQuotas>;

  private constructor(byEntity: PersistentMap<string, ClientQuotas>) {
    this.#byEntity = byEntity;
  }

  get size(): number {
    return this.#byEntity.size;
  }

  of(entity: QuotaEntity): ReadonlyMap<string, number> {
    return this.#byEntity.get(entityKey(entity))?.values ?? noQuotas;
  }

  all(): readonly ClientQuotas[] {
    return this.#byEntity.values();
  }

  /** Sets a quota, or removes it if `value` is undefined. */
  with(entity: QuotaEntity, name: string, value: number | undefined): ClientQuotasMap {
    const key = entityKey(entity);
    const values = new Map(this.#byEntity.get(key)?.values);
    if (value === undefined) values.delete(name);
    else values.set(name, value);
    return new ClientQuotasMap(values.size === 0 ? this.#byEntity.delete(key) : this.#byEntity.set(key, { entity, values }));
  }
}

function entityKey({ user, clientId, ip }: QuotaEntity): string {
  return JSON.stringify([user, clientId, ip].map((name) => (name === undefined ? 0 : name)));
}

export function* clientQuotaRecords(quotas: ClientQuotasImage): Generator<MetadataRecord> {
  for (const { entity, values } of quotas.all()) {
    for (const [key, value] of [...values].sort(([a], [b]) => (a < b ? -1 : 1))) {
      yield { name: 'ClientQuotaRecord', value: { entity: quotaEntityParts(entity), key, value, remove: false } };
    }
  }
}
