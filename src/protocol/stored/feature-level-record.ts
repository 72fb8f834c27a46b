import { defineMessage, int16, string } from '../schema/index.ts';

/** Sets the finalized level of a cluster feature such as metadata.version. Level 0 disables the feature. */
export const featureLevelRecord = defineMessage({
  name: 'FeatureLevelRecord',
  apiKey: 12,
  versions: '0',
  flexible: '0+',
  fields: { name: string(), featureLevel: int16() },
});
