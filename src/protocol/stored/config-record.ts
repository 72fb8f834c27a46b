import { defineMessage, int8, string } from '../schema/index.ts';

/** Sets or removes a config of a topic, broker or other resource. */
export const configRecord = defineMessage({
  name: 'ConfigRecord',
  apiKey: 4,
  versions: '0',
  flexible: '0+',
  fields: {
    resourceType: int8(),
    resourceName: string(),
    name: string(),
    /** The new value; null removes the config, so that the default applies. */
    value: string({ nullable: '0+' }),
  },
});
