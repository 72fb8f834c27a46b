import { array, bool, defineMessage, float64, string } from '../schema/index.ts';

/** Sets or removes a quota of a user, client id or IP address. */
export const clientQuotaRecord = defineMessage({
  name: 'ClientQuotaRecord',
  apiKey: 14,
  versions: '0',
  flexible: '0+',
  fields: {
    entity: array({ entityType: string(), entityName: string({ nullable: '0+' }) }),
    key: string(),
    value: float64(),
    remove: bool(),
  },
});
