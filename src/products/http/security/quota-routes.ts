import Type from 'typebox';
import { alterQuotas, findQuotas, type QuotaEntity, quotasToJson } from '#admin';
import { HttpProblem, quote } from '../errors/problem.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { dryRun, mapOf, nullable, text } from '../route/schemas.ts';
import { settingToText } from '../route/setting-values.ts';

const Clients = Type.Object(
  {
    user: Type.Optional(nullable(text('principal'))),
    'client-id': Type.Optional(nullable(text('clientId'))),
    ip: Type.Optional(nullable(text('identifier'))),
  },
  { description: 'The clients that the quotas apply to. `null` means all that have no quota of their own', minProperties: 1 },
);

export const quotaRoutes: readonly Route[] = [
  jsonRoute({
    id: 'listQuotas',
    method: 'GET',
    path: '/v1/quotas',
    tag: 'Security',
    summary: 'List quotas',
    query: Type.Object({
      user: Type.Optional(text('principal')),
      clientId: Type.Optional(text('clientId')),
      ip: Type.Optional(text('identifier')),
    }),
    response: Type.Object({
      quotas: Type.Array(Type.Object({ clients: Clients, quotas: Type.Record(Type.String(), Type.Number()) })),
    }),
    async handle({ query: { user, clientId, ip } }, { cluster }) {
      const quotas = await findQuotas(cluster, toEntity({ user, 'client-id': clientId, ip }), { isExact: false });
      return { quotas: quotas.map(quotasToJson) };
    },
  }),
  jsonRoute({
    id: 'updateQuotas',
    method: 'PATCH',
    path: '/v1/quotas',
    tag: 'Security',
    summary: 'Set or remove quotas of a user, a client id or an IP address',
    query: Type.Object({ dryRun }),
    body: Type.Object({
      clients: Clients,
      quotas: mapOf('configName', Type.Union([Type.Number({ exclusiveMinimum: 0 }), text('text'), Type.Null()]), {
        maxProperties: 100,
        description:
          'New values by name, such as `{"producer_byte_rate":1048576}`. Byte rates can have a unit, as in `1MiB/s`. `null` removes a quota',
      }),
    }),
    target: {
      noun: 'quota',
      facts: 'the value of each quota in the request, by its name',
      async read({ body }, { cluster }) {
        const [found] = await findQuotas(cluster, toEntity(body.clients), { isExact: true });
        return found && { ...Object.fromEntries(Object.keys(body.quotas).map((name) => [name, null])), ...quotasToJson(found).quotas };
      },
    },
    async handle({ query, body }, { cluster }) {
      const changes = Object.entries(body.quotas).map(([name, value]) => [name, value === null ? null : toQuota(name, value)]);
      await alterQuotas(cluster, toEntity(body.clients), Object.fromEntries(changes), { isDryRun: query.dryRun });
      return undefined;
    },
  }),
];

function toEntity(clients: Readonly<Record<string, string | null | undefined>>): QuotaEntity[] {
  return Object.entries(clients).flatMap(([entityType, entityName]) => (entityName === undefined ? [] : [{ entityType, entityName }]));
}

function toQuota(name: string, given: string | number): number {
  const quota = Number(settingToText(name, given));
  if (quota > 0 && Number.isFinite(quota)) return quota;
  throw new HttpProblem(400, 'INVALID_REQUEST', `${quote(String(given))} is invalid for ${name}: it must be a positive number.`);
}
