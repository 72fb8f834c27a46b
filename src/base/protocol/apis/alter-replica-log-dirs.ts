import { array, defineApi, errorCode, int32, string } from '../schema/index.ts';

/** AlterReplicaLogDirs: moves replicas of this broker to another log directory on the same broker. */
export const alterReplicaLogDirs = defineApi({
  key: 34,
  name: 'AlterReplicaLogDirs',
  versions: '1-2',
  flexible: '2+',
  listeners: ['broker'],
  request: {
    dirs: array({ path: string('identifier'), topics: array({ name: string('topicName'), partitions: array(int32()) }) }),
  },
  response: {
    throttleTimeMs: int32(),
    results: array({
      topicName: string(),
      partitions: array({ partitionIndex: int32(), errorCode: errorCode() }),
    }),
  },
});
