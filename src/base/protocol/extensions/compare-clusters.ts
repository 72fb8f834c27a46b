import { array, bool, bytes, defineApi, errorCode, int32, int64, type ResponseOf, string, struct, uuid } from '../schema/index.ts';

const node = () => ({ id: int32({ default: -1 }), host: string('identifier'), port: int32() });

/** What a broker knows about the cluster that its data directory belongs to. */
const peerStatus = () =>
  struct({
    ...node(),
    directoryId: uuid(),
    /** Null if the broker has no cluster yet. */
    clusterId: string('identifier', { nullable: '0+', default: null }),
    /** Wall-clock time of the first record in its metadata log. */
    sinceMs: int64(),
    voters: array(node()),
    /** Whether the broker is a bootstrap voter that still waits for a silent address in its `--peers`. */
    isBootstrapping: bool(),
    /** Whether any of its partitions has had a record. For a broker that is its own only voter, an empty topic counts too. */
    hasRecords: bool(),
    /** The epoch of the last record in its metadata log. */
    lastEpoch: int32(),
    /** The end of the metadata that it knows to be committed. */
    committed: struct({ epoch: int32(), endOffset: int64() }),
    /** The end of its metadata log. */
    logEndOffset: int64({ tag: 0 }),
    /** Whether it is a voter that has just started, and starts no election yet. */
    isElectionDeferred: bool({ tag: 1 }),
  });

/** CompareClusters: two brokers tell each other which cluster they belong to. Only brokers may send it, also those of another cluster. */
export const compareClusters = defineApi({
  key: 10_017,
  name: 'CompareClusters',
  versions: '0',
  flexible: '0+',
  listeners: ['broker', 'controller'],
  request: {
    sender: peerStatus(),
    /** Makes this a rejoin request: the member that the sender expects at this address. The id is -1 if the sender only wants the status. */
    expected: struct(node()),
  },
  response: {
    errorCode: errorCode(),
    responder: peerStatus(),
    /** An observer's batches after the end of the sender's metadata log. Only for a sender whose election is deferred. */
    laterMetadata: bytes({ tag: 0 }),
  },
});

export type PeerStatus = ResponseOf<typeof compareClusters>['responder'];
