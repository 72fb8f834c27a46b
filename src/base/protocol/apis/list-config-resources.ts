import { array, defineApi, errorCode, int8, int32, string } from '../schema/index.ts';

/** ListConfigResources: returns the names of all resources that can have configs. */
export const listConfigResources = defineApi({
  key: 74,
  name: 'ListConfigResources',
  versions: '0-1',
  flexible: '0+',
  listeners: ['broker'],
  request: { resourceTypes: array(int8(), { versions: '1+', unique: true }) },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    configResources: array({
      resourceName: string(),
      resourceType: int8({ versions: '1+', default: 16, ignorable: true }),
    }),
  },
});
