/** The APIs with which `topic recover` examines and brings back partitions that have no leader. */
import { array, bool, defineApi, int32, int64, string, uuid } from '../schema/index.ts';
import { outcome } from './outcome.ts';

const offlinePartition = () => ({
  topicId: uuid(),
  partition: int32(),
  /**
   * The leader epoch at the time when the client found the partition without a leader. The request fails if the epoch has changed since
   * then.
   */
  leaderEpoch: int32(),
});

/** The offset ranges of a corrupt log that contain unusable records. `endOffset` is exclusive. */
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
    /** One result for each requested replica, in the order of the request. */
    replicas: array({
      ...outcome(),
      /** Whether the replica's disk was replaced: the metadata assigns the replica to a data directory that the broker no longer has. */
      isDiskReplaced: bool({ default: false }),
      /**
       * Describes the corruption of the log; null if the log is not corrupt. For a corrupt log, the other fields describe the log as it
       * would be after SalvageReplica.
       */
      corruption: string({ nullable: '0+', default: null }),
      logStartOffset: int64({ default: -1n }),
      logEndOffset: int64({ default: -1n }),
      highWatermark: int64({ default: -1n }),
      /** The leader epochs that have records, oldest first. */
      epochs: array({ leaderEpoch: int32(), endOffset: int64() }),
      damagedRanges: damagedRanges(),
      /** The log end offset before any damage. It is greater than `logEndOffset` only if the end of the log is damaged. */
      formerEndOffset: int64({ default: -1n }),
      /**
       * Whether `formerEndOffset` is exact. If false, it is only a lower bound: the log may also have had records at or above that offset.
       */
      isFormerEndExact: bool({ default: true }),
      /**
       * First offset of the oldest transaction whose outcome is unknown, because its marker may be among the lost records; -1 if there is
       * none.
       */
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
        /**
         * The broker epoch from the DescribeReplicas response. The election fails if the broker has restarted since then, because the
         * broker may now have different records.
         */
        brokerEpoch: int64(),
      },
      { unique: ['topicId', 'partition'] },
    ),
  },
  response: {
    ...outcome(),
    /** One result for each requested replica, in the order of the request. */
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
    /** The log end offset that DescribeReplicas returned. The broker changes nothing if the damage has changed since that response. */
    logEndOffset: int64(),
    damagedRanges: damagedRanges(),
  },
  response: outcome(),
});
