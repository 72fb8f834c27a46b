import { array, bool, bytes, defineApi, errorCode, int32, int64, type ResponseOf, string, struct, uuid } from '../schema/index.ts';

const node = () => ({ id: int32({ default: -1 }), host: string('identifier'), port: int32() });

/** What a broker knows about the cluster that its data directory belongs to. */
const peerStatus = () =>
  struct({
    ...node(),
    directoryId: uuid(),
    /** Null if the broker has no cluster yet. */
    clusterId: string('identifier', { nullable: '0+', default: null }),
    /** Wall-clock time of the first record in the broker's metadata log. */
    sinceMs: int64(),
    voters: array(node()),
    /** Whether the broker is a bootstrap voter that is still waiting for a response from an address in its `--peers`. */
    isBootstrapping: bool(),
    /**
     * Whether any partition on the broker has ever had a record. If the broker is the only voter of its cluster, even an empty topic
     * counts.
     */
    hasRecords: bool(),
    /** The epoch of the last record in the broker's metadata log. */
    lastEpoch: int32(),
    /** The epoch and end offset up to which the broker knows its metadata log to be committed. */
    committed: struct({ epoch: int32(), endOffset: int64() }),
    /** The end offset of the broker's metadata log. */
    logEndOffset: int64({ tag: 0 }),
    /** Whether the broker is a voter that has just started, and does not start elections yet. */
    isElectionDeferred: bool({ tag: 1 }),
  });

/**
 * CompareClusters: two brokers tell each other which cluster they belong to. Only brokers may send this request, but the sender may belong
 * to a different cluster.
 */
export const compareClusters = defineApi({
  key: 10_017,
  name: 'CompareClusters',
  versions: '0',
  flexible: '0+',
  listeners: ['broker', 'controller'],
  request: {
    sender: peerStatus(),
    /**
     * The cluster member that the sender expects at this address. If a member is given, the request is a rejoin request. The id is -1 if
     * the sender only wants the receiver's status.
     */
    expected: struct(node()),
  },
  response: {
    errorCode: errorCode(),
    responder: peerStatus(),
    /**
     * The responder's metadata batches after the sender's log end offset. Set only when an observer responds to a restarted voter whose
     * elections are still deferred.
     */
    laterMetadata: bytes({ tag: 0 }),
  },
});

export type PeerStatus = ResponseOf<typeof compareClusters>['responder'];
