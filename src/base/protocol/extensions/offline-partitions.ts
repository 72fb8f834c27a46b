/** The APIs with which `topic recover` examines and brings back partitions that have no leader. */
import { array, bool, defineApi, int32, int64, string, uuid } from '../schema/index.ts';
import { outcome } from './outcome.ts';

const offlinePartition = () => ({
  topicId: uuid(),
  partition: int32(),
  /** The leader epoch in which the client has seen the partition without a leader. In any other epoch, the request fails. */
  leaderEpoch: int32(),
});

/** Offsets within a corrupt log whose records are unusable. `endOffset` is exclusive. */
const damagedRanges = () => array({ startOffset: int64(), endOffset: int64() });

/** DescribeReplicas: returns which records the replicas on a broker have. Reads the whole log of a corrupt replica. */
export const describeReplicas = defineApi({
  key: 10_005,
  name: 'DescribeReplicas',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: { partitions: array(offlinePartition(), { unique: ['topicId', 'partition'] }) },
  response: {
    ...outcome(),
    brokerEpoch: int64({ default: -1n }),
    /** In the order of the request. */
    replicas: array({
      ...outcome(),
      /** Whether the metadata expects the replica in a data directory that the broker no longer has. */
      isDiskReplaced: bool({ default: false }),
      /** What is wrong with the log; null if it is not corrupt. The other fields then describe the log as SalvageReplica would leave it. */
      corruption: string({ nullable: '0+', default: null }),
      logStartOffset: int64({ default: -1n }),
      logEndOffset: int64({ default: -1n }),
      highWatermark: int64({ default: -1n }),
      /** The leader epochs that have records, oldest first. */
      epochs: array({ leaderEpoch: int32(), endOffset: int64() }),
      damagedRanges: damagedRanges(),
      /** The log once had all records below this offset. It exceeds `logEndOffset` only if the end of the log is damaged. */
      formerEndOffset: int64({ default: -1n }),
      /** False if the log may also have had records at or above `formerEndOffset`. */
      isFormerEndExact: bool({ default: true }),
      /** First offset of the oldest transaction whose marker may be among the records that this log lacks; -1 if there is none. */
      openTransactionOffset: int64({ default: -1n }),
    }),
  },
});

/** ElectDesignatedLeaders: an unclean election in which the client chooses the leaders, as proposed in KIP-1275. */
export const electDesignatedLeaders = defineApi({
  key: 10_006,
  name: 'ElectDesignatedLeaders',
  versions: '0',
  flexible: '0+',
  listeners: ['broker', 'controller'],
  request: {
    partitions: array(
      {
        ...offlinePartition(),
        leaderId: int32(),
        /** The epoch from DescribeReplicas. After a restart, the broker may have other records, so the election fails. */
        brokerEpoch: int64(),
      },
      { unique: ['topicId', 'partition'] },
    ),
  },
  response: {
    ...outcome(),
    /** In the order of the request. */
    partitions: array(outcome()),
  },
});

/** SalvageReplica: quarantines the unusable bytes of a corrupt log, so that the replica can be elected with its intact records. */
export const salvageReplica = defineApi({
  key: 10_007,
  name: 'SalvageReplica',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    ...offlinePartition(),
    /** The value from the DescribeReplicas response. If the broker now finds different damage, it changes nothing. */
    logEndOffset: int64(),
    damagedRanges: damagedRanges(),
  },
  response: outcome(),
});
