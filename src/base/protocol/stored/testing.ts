import { array, defineKey, defineMessage, int16, int32, int64, Message, string, uuid } from '../schema/index.ts';
import * as classicGroups from './classic-groups.ts';
import * as consumerGroups from './consumer-groups.ts';
import * as consumerProtocol from './consumer-protocol.ts';
import * as defaultPrincipalData from './default-principal-data.ts';
import * as metadataLog from './metadata-log.ts';
import * as offsets from './offsets.ts';
import * as raft from './raft.ts';
import * as shareGroups from './share-groups.ts';
import * as shareState from './share-state.ts';
import * as streamsGroups from './streams-groups.ts';
import * as transactions from './transactions.ts';

/**
 * Key of the record with the partition counts and racks of the topics to which a consumer group subscribes. Only old versions of Kafka
 * write this record.
 */
const consumerGroupPartitionMetadataKey = defineKey('ConsumerGroupPartitionMetadataKey', 4, { groupId: string() });

/** Partition counts and racks of the topics to which a consumer group subscribes. Only old versions of Kafka write this record. */
const consumerGroupPartitionMetadataValue = defineMessage({
  name: 'ConsumerGroupPartitionMetadataValue',
  apiKey: 4,
  versions: '0',
  flexible: '0+',
  fields: {
    topics: array({
      topicId: uuid(),
      topicName: string(),
      numPartitions: int32(),
      partitionMetadata: array({ partition: int32(), racks: array(string()) }),
    }),
  },
});

/** A committed offset in the oldest format. OffsetCommitValue has replaced it. */
const legacyOffsetCommitValue = defineMessage({
  name: 'LegacyOffsetCommitValue',
  apiKey: 0,
  versions: '0',
  flexible: 'none',
  fields: { offset: int64(), metadata: string(), commitTimestamp: int64() },
});

/** Content of the file quorum-state: the current epoch of the metadata quorum, its leader, and the vote of this node. */
const quorumStateData = defineMessage({
  name: 'QuorumStateData',
  versions: '0-1',
  flexible: '0+',
  fields: {
    clusterId: string({ versions: '0' }),
    /** Node id of the leader in this epoch; -1 if unknown. */
    leaderId: int32({ default: -1 }),
    leaderEpoch: int32({ default: -1 }),
    /** Id of the candidate that this node has voted for in this epoch; -1 if it has not voted. */
    votedId: int32({ default: -1 }),
    votedDirectoryId: uuid({ versions: '1+' }),
    appliedOffset: int64({ versions: '0' }),
    currentVoters: array({ voterId: int32() }, { versions: '0', nullable: '0' }),
  },
});

/** An aborted transaction, as stored in the transaction index (.txnindex) of a log segment. */
const abortedTxn = defineMessage({
  name: 'AbortedTxn',
  versions: '0',
  flexible: 'none',
  fields: {
    producerId: int64(),
    firstOffset: int64(),
    lastOffset: int64(),
    lastStableOffset: int64(),
  },
});

/** Type of a control record. The key of the record contains a version, followed by this type. */
const controlRecordTypeSchema = defineMessage({
  name: 'ControlRecordTypeSchema',
  versions: '0',
  flexible: 'none',
  fields: { type: int16() },
});

/** Value of a commit or abort marker, the control record that ends a transaction on a partition. */
const endTxnMarker = defineMessage({
  name: 'EndTxnMarker',
  versions: '0',
  flexible: 'none',
  fields: {
    /**
     * Epoch of the transaction coordinator. A partition leader rejects a marker if an earlier marker for the same producer had a higher
     * coordinator epoch.
     */
    coordinatorEpoch: int32(),
  },
});

/** Messages that brokers skip, or read and write without a definition. */
const onlyInTests = {
  consumerGroupPartitionMetadataKey,
  consumerGroupPartitionMetadataValue,
  legacyOffsetCommitValue,
  quorumStateData,
  abortedTxn,
  controlRecordTypeSchema,
  endTxnMarker,
};

/**
 * All messages of Kafka 4.4.0 that are not requests or responses: records of the metadata log and of internal topics, control records,
 * files, and messages embedded in other messages.
 */
export const storedMessages: readonly Message[] = [
  classicGroups,
  consumerGroups,
  consumerProtocol,
  defaultPrincipalData,
  metadataLog,
  offsets,
  raft,
  shareGroups,
  shareState,
  streamsGroups,
  transactions,
  onlyInTests,
]
  .flatMap((family) => Object.values(family))
  .filter((value) => value instanceof Message);
