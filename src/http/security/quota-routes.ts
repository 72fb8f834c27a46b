import Type from 'typebox';
import { alterQuotas, findQuotas, type QuotaEntity, quotasToJson } from '#client';
import { jsonRoute, type Route } from '../route/route.ts';
import { dryRun, mapOf, nullable, text } from '../route/schemas.ts';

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
      quotas: mapOf('configName', nullable(Type.Number({ exclusiveMinimum: 0 })), {
        maxProperties: 100,
        description: 'New values by name, such as `{"producer_byte_rate":1048576}`. `null` removes a quota',
      }),
    }),
    async handle({ query, body }, { cluster }) {
      await alterQuotas(cluster, toEntity(body.clients), body.quotas, { isDryRun: query.dryRun });
      return undefined;
    },
  }),
];

function toEntity(clients: Readonly<Record<string, string | null | undefined>>): QuotaEntity[] {
  return Object.entries(clients).flatMap(([entityType, entityName]) => (entityName === undefined ? [] : [{ entityType, entityName }]));
}
