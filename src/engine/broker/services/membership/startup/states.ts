/** The states, events and effects of the start-up state machine. For its transitions, see "Start-up" in docs/internals/raft.md. */
import type { MetadataImage } from '#metadata';
import type { Address } from '#platform';
import type { PeerStatus } from '#protocol/extensions/compare-clusters.ts';
import type { RejoinRequest } from './rejoin-request.ts';

export type StartupState =
  /** A restarted voter compares its log with those of its peers. It votes, but starts no election. */
  | { readonly name: 'electionDeferred'; readonly reason?: string }
  /**
   * The cluster has two brokers, and this broker is the only voter. Its peer has not responded, so the local metadata log may be stale.
   * This broker leads anyway. If the peer returns with more recent metadata, this broker hides its leader epoch, so that the peer does not
   * follow it.
   */
  | { readonly name: 'provisional' }
  /**
   * The broker takes part in Raft, but has not registered with the controller yet. The broker stops if its peers turn out to belong to
   * another cluster.
   */
  | { readonly name: 'joining' }
  /**
   * This broker helped to form the cluster, and has registered. It keeps polling the peers that did not respond when the cluster was
   * formed, because those peers may belong to an older cluster.
   */
  | { readonly name: 'bootstrapping' }
  /**
   * The broker has registered with the controller. It now sends CompareClusters only to look for missing members, such as fenced brokers.
   */
  | { readonly name: 'member' }
  /**
   * This broker is the only voter of its cluster, and is about to switch to the cluster of `peer`. It first replays its metadata log up to
   * `logEndOffset`, to check whether the switch would lose any topics.
   */
  | { readonly name: 'steppingDown'; readonly peer: PeerStatus; readonly logEndOffset: bigint }
  /** The final state. The state machine makes no more decisions. */
  | { readonly name: 'stopped' };

export type Member = Address & { readonly id: number };

/** A peer's response to CompareClusters. The status is 'unknown' for Apache Kafka, which lacks that API. */
export interface PeerResponse {
  readonly status: PeerStatus | 'unknown';
  readonly laterMetadata?: Buffer;
}

/** One CompareClusters request. */
export interface Call {
  readonly address: Address;
  /** The cluster member that the sender expects at `address`. If set, the request also asks the receiver to rejoin the sender's cluster. */
  readonly expected?: Member;
}

/** An input of the start-up state machine. `own` is this broker's own status, as sent in its CompareClusters request or response. */
export type StartupEvent =
  | { readonly type: 'start' | 'tick' | 'stop' }
  | { readonly type: 'request'; readonly own: PeerStatus; readonly sender: PeerStatus; readonly expected: Member }
  /** The outcome of a CompareClusters request that this broker has sent. `response` is undefined if the request failed. */
  | { readonly type: 'response'; readonly own: PeerStatus; readonly call: Call; readonly response: PeerResponse | undefined }
  | { readonly type: 'replayed'; readonly logEndOffset: bigint; readonly image: MetadataImage };

export type StartupEffect =
  | { readonly type: 'scheduleTick'; readonly delayMs: number }
  | { readonly type: 'call'; readonly call: Call; readonly skipsBackoff?: boolean }
  /** Replays the whole metadata log into an image, including uncommitted records. The result arrives as the event `replayed`. */
  | { readonly type: 'replayLog'; readonly logEndOffset: bigint }
  | { readonly type: 'savePeers'; readonly addresses: readonly string[] }
  | { readonly type: 'noteReplica'; readonly replica: PeerStatus }
  /**
   * This broker sent its status (`own`) to an observer. The observer responded with metadata batches that this broker lacks.
   * This effect appends them to the local metadata log, but only if the log still ends where `own` says.
   */
  | { readonly type: 'adopt'; readonly own: PeerStatus; readonly batches: Buffer }
  | { readonly type: 'allowElection'; readonly isProvisional: boolean }
  | { readonly type: 'confirmLeadership' | 'removeRejoinRequest' }
  /** Stops the broker with `error`. If `rejoinRequest` is set, it is written to disk first. */
  | { readonly type: 'fail'; readonly error: Error; readonly rejoinRequest?: RejoinRequest | undefined }
  | { readonly type: 'log'; readonly fields: object; readonly message: string }
  /** Warnings with the same key are logged once a minute. */
  | { readonly type: 'warn'; readonly key: string; readonly fields: object; readonly message: string };
