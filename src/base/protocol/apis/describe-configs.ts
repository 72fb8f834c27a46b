import { array, bool, defineApi, errorCode, int8, int32, type RequestOf, type ResponseOf, string } from '../schema/index.ts';

/** DescribeConfigs: returns the configs of topics, brokers and other resources, and where each value was set. */
export const describeConfigs = defineApi({
  key: 32,
  name: 'DescribeConfigs',
  versions: '1-4',
  flexible: '4+',
  listeners: ['broker', 'controller'],
  request: {
    resources: array(
      {
        /** Resource type: 2 topic, 4 broker, 8 broker logger, 16 client metrics, 32 group. */
        resourceType: int8(),
        resourceName: string('resourceName'),
        configurationKeys: array(string('configName'), { nullable: '0+', unique: true }),
      },
      { unique: ['resourceType', 'resourceName'] },
    ),
    includeSynonyms: bool({ default: false }),
    includeDocumentation: bool({ versions: '3+', default: false }),
  },
  response: {
    throttleTimeMs: int32(),
    results: array({
      errorCode: errorCode(),
      errorMessage: string({ nullable: '0+' }),
      resourceType: int8(),
      resourceName: string(),
      configs: array({
        name: string(),
        value: string({ nullable: '0+' }),
        readOnly: bool(),
        /**
         * Where the value was set: 1 topic, 2 broker, 3 cluster-wide broker default, 4 broker's properties file, 5 built-in default, 6
         * broker logger, 7 client metrics, 8 group.
         */
        configSource: int8({ default: -1, ignorable: true }),
        isSensitive: bool(),
        synonyms: array({ name: string(), value: string({ nullable: '0+' }), source: int8() }, { ignorable: true }),
        configType: int8({ versions: '3+', default: 0, ignorable: true }),
        documentation: string({ versions: '3+', nullable: '0+', ignorable: true }),
      }),
    }),
  },
});

export type DescribeConfigsRequest = RequestOf<typeof describeConfigs>;
export type DescribeConfigsResponse = ResponseOf<typeof describeConfigs>;
