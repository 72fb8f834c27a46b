import { array, bool, defineApi, errorCode, int8, int32, type RequestOf, type ResponseOf, string } from '../schema/index.ts';

/** IncrementalAlterConfigs: changes individual configs of resources, and keeps all other configs. */
export const incrementalAlterConfigs = defineApi({
  key: 44,
  name: 'IncrementalAlterConfigs',
  versions: '0-1',
  flexible: '1+',
  listeners: ['broker', 'controller'],
  request: {
    resources: array({
      /** Resource type: 2 topic, 4 broker, 8 broker logger, 16 client metrics, 32 group. */
      resourceType: int8(),
      resourceName: string('resourceName'),
      configs: array({
        name: string('configName'),
        /** Operation: 0 set the value, 1 reset to the default, 2 append to a list, 3 subtract from a list. */
        configOperation: int8(),
        value: string('text', { nullable: '0+' }),
      }),
    }),
    validateOnly: bool(),
  },
  response: {
    throttleTimeMs: int32(),
    responses: array({
      errorCode: errorCode(),
      errorMessage: string({ nullable: '0+' }),
      resourceType: int8(),
      resourceName: string(),
    }),
  },
});

/** Kafka's codes of the operations in an IncrementalAlterConfigs request. */
export const configOperationCodes = { set: 0, delete: 1, append: 2, subtract: 3 } as const;

export type IncrementalAlterConfigsRequest = RequestOf<typeof incrementalAlterConfigs>;
export type IncrementalAlterConfigsResponse = ResponseOf<typeof incrementalAlterConfigs>;
