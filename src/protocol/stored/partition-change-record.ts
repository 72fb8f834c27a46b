import { partitionChangeRecordExtensions } from '../extensions/tagged-fields.ts';
import { array, type DecodedOf, defineMessage, int8, int32, uuid } from '../schema/index.ts';

/** Changes the leader, ISR or replicas of a partition. Fields with their default value change nothing. */
export const partitionChangeRecord = defineMessage({
  name: 'PartitionChangeRecord',
  apiKey: 5,
  versions: '0-2',
  flexible: '0+',
  fields: {
    partitionId: int32({ default: -1 }),
    topicId: uuid(),
    isr: array(int32(), { nullable: '0+', tag: 0, default: null }),
    /** Broker id of the new leader, -1 for no leader, or -2 if unchanged. */
    leader: int32({ tag: 1, default: -2 }),
    replicas: array(int32(), { nullable: '0+', tag: 2, default: null }),
    removingReplicas: array(int32(), { nullable: '0+', tag: 3, default: null }),
    addingReplicas: array(int32(), { nullable: '0+', tag: 4, default: null }),
    /** New leader recovery state; -1 if unchanged. */
    leaderRecoveryState: int8({ tag: 5, default: -1 }),
    directories: array(uuid(), { versions: '1+', nullable: '1+', tag: 8, default: null }),
    eligibleLeaderReplicas: array(int32(), { versions: '2+', nullable: '2+', tag: 6, default: null }),
    lastKnownElr: array(int32(), { versions: '2+', nullable: '2+', tag: 7, default: null }),
    ...partitionChangeRecordExtensions,
  },
});

export type PartitionChangeRecord = DecodedOf<typeof partitionChangeRecord>;
