import { array, bool, defineApi, errorCode, float64, int32, type RequestOf, type ResponseInput, string } from '../schema/index.ts';

/** AlterClientQuotas: sets or removes quotas of users, client ids and IP addresses. */
export const alterClientQuotas = defineApi({
  key: 49,
  name: 'AlterClientQuotas',
  versions: '0-1',
  flexible: '1+',
  listeners: ['broker', 'controller'],
  request: {
    entries: array({
      entity: array({ entityType: string('identifier'), entityName: string('resourceName', { nullable: '0+' }) }),
      ops: array({ key: string('configName'), value: float64(), remove: bool() }),
    }),
    validateOnly: bool(),
  },
  response: {
    throttleTimeMs: int32(),
    entries: array({
      errorCode: errorCode(),
      errorMessage: string({ nullable: '0+' }),
      entity: array({ entityType: string(), entityName: string({ nullable: '0+' }) }),
    }),
  },
});

export type AlterClientQuotasRequest = RequestOf<typeof alterClientQuotas>;
export type AlterClientQuotasResponseInput = ResponseInput<typeof alterClientQuotas>;
