import type { ClientQuotasImage, QuotaEntity } from '#metadata';

/** Quotas for tests, as in the cluster metadata. */
export function createQuotasImage(name: string, limits: readonly (readonly [QuotaEntity, number])[]): ClientQuotasImage {
  const key = ({ user, clientId, ip }: QuotaEntity) => JSON.stringify([user, clientId, ip].map((part) => (part === undefined ? 0 : part)));
  const values = new Map(limits.map(([entity, limit]) => [key(entity), new Map([[name, limit]])]));
  const of = (entity: QuotaEntity) => values.get(key(entity)) ?? new Map<string, number>();
  return { size: limits.length, of, all: () => limits.map(([entity]) => ({ entity, values: of(entity) })) };
}
