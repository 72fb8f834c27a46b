import { partitionRecordExtensions } from '../extensions/tagged-fields.ts';
import { array, type DecodedOf, defineMessage, int8, int32, uuid } from '../schema/index.ts';

/** Creates a partition with its replicas, ISR and leader. */
export const partitionRecord = defineMessage({
  name: 'PartitionRecord',
  apiKey: 3,
  versions: '0-2',
  flexible: '0+',
  fields: {
    partitionId: int32({ default: -1 }),
    topicId: uuid(),
    replicas: array(int32()),
    isr: array(int32()),
    removingReplicas: array(int32()),
    addingReplicas: array(int32()),
    /** Broker id of the leader; -1 if the partition has none. */
    leader: int32({ default: -1 }),
    /** 0 recovered; 1 recovering, after an unclean leader election. */
    leaderRecoveryState: int8({ tag: 0, default: 0 }),
    leaderEpoch: int32({ default: -1 }),
    partitionEpoch: int32({ default: -1 }),
    /** Id of the log directory that stores each replica, in the order of `replicas`. */
    directories: array(uuid(), { versions: '1+' }),
    /** Replicas outside the ISR that contain all committed records, so they can become leader without data loss (KIP-966). */
    eligibleLeaderReplicas: array(int32(), { versions: '2+', nullable: '2+', tag: 1, default: null }),
    /**
     * The last leader before the ISR and the eligible leader replicas became empty. This broker may be elected when it returns (KIP-966).
     */
    lastKnownElr: array(int32(), { versions: '2+', nullable: '2+', tag: 2, default: null }),
    ...partitionRecordExtensions,
  },
});

export type PartitionRecord = DecodedOf<typeof partitionRecord>;
