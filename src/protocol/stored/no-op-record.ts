import { defineMessage } from '../schema/index.ts';

/** A record without effect. The controller appends it regularly to the metadata log, so that followers can see that they are up to date. */
export const noOpRecord = defineMessage({
  name: 'NoOpRecord',
  apiKey: 20,
  versions: '0',
  flexible: '0+',
  fields: {},
});
