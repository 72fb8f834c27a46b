import { array, bool, defineApi, errorCode, int32, string } from '../schema/index.ts';

/**
 * DescribeHealth: returns the problems of the cluster, its brokers and its groups. The broker that receives the request answers it
 * directly, even if there is no controller.
 */
export const describeHealth = defineApi({
  key: 10_022,
  name: 'DescribeHealth',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {},
  response: {
    errorCode: errorCode(),
    /** Id of the controller; -1 if the cluster has no controller, or if the controller is unknown. */
    controllerId: int32({ default: -1 }),
    /**
     * Whether the problem descriptions may name topics, groups and paths. False if the client lacks the DESCRIBE permission on the cluster.
     */
    hasNames: bool(),
    /** The current problems. Each element has the fields of the type `Problem`. */
    problems: array({
      kind: string(),
      text: string(),
      advice: string({ nullable: '0+', default: null }),
      broker: int32({ default: -1 }),
      group: string({ nullable: '0+', default: null }),
    }),
  },
});
