import { array, defineApi, errorCode, int8, int32, string } from '../schema/index.ts';

/** FindCoordinator: returns the brokers that coordinate the given groups, transactional ids or share partitions. */
export const findCoordinator = defineApi({
  key: 10,
  name: 'FindCoordinator',
  versions: '0-6',
  flexible: '3+',
  listeners: ['broker'],
  request: {
    key: string('coordinatorKey', { versions: '0-3' }),
    /** Type of the keys: 0 group id, 1 transactional id, 2 share partition (`groupId:topicId:partition`). */
    keyType: int8({ versions: '1+', default: 0 }),
    coordinatorKeys: array(string('coordinatorKey'), { versions: '4+', unique: true }),
  },
  response: {
    throttleTimeMs: int32({ versions: '1+', ignorable: true }),
    errorCode: errorCode({ versions: '0-3' }),
    errorMessage: string({ versions: '1-3', nullable: '1-3', ignorable: true }),
    nodeId: int32({ versions: '0-3' }),
    host: string({ versions: '0-3' }),
    port: int32({ versions: '0-3' }),
    coordinators: array(
      {
        key: string(),
        nodeId: int32(),
        host: string(),
        port: int32(),
        errorCode: errorCode(),
        errorMessage: string({ nullable: '4+', ignorable: true }),
      },
      { versions: '4+' },
    ),
  },
});
