import { array, bool, defineApi, errorCode, int32, string } from '../schema/index.ts';

/** DescribeHealth: returns the problems of the cluster, its brokers and its groups. Each broker answers itself, also without a controller. */
export const describeHealth = defineApi({
  key: 10_022,
  name: 'DescribeHealth',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {},
  response: {
    errorCode: errorCode(),
    /** -1 if there is none, or if that is unknown. */
    controllerId: int32({ default: -1 }),
    /** False without DESCRIBE on the cluster. The texts then name no topic, group or path. */
    hasNames: bool(),
    /** The fields are those of `Problem`. */
    problems: array({
      kind: string(),
      text: string(),
      advice: string({ nullable: '0+', default: null }),
      broker: int32({ default: -1 }),
      group: string({ nullable: '0+', default: null }),
    }),
  },
});
