/** The states, events and effects of start-up. docs/internals/raft.md, "Start-up", lists the transitions. */
import type { MetadataImage } from '#metadata';
import type { Address } from '#platform';
import type { PeerStatus } from '#protocol/extensions/compare-clusters.ts';
import type { RejoinRequest } from './rejoin-request.ts';

export type StartupState =
  /** A restarted voter compares its log with those of its peers. It votes, but starts no election. */
  | { readonly name: 'electionDeferred'; readonly reason?: string }
  /** The only voter of two brokers leads, although its silent peer may have later metadata. It hides its epoch from such a peer. */
  | { readonly name: 'provisional' }
  /** The broker takes part in Raft, but has not registered yet. It leaves if its peers belong to another cluster. */
  | { readonly name: 'joining' }
  /** A registered bootstrap voter keeps calling the addresses that were silent when the cluster was formed. They may have an older cluster. */
  | { readonly name: 'bootstrapping' }
  /** The broker is registered. It calls only the addresses of missing members. */
  | { readonly name: 'member' }
  /** The only voter leaves for the cluster of `peer`. It first replays its log up to `logEndOffset`, to learn whether it has topics. */
  | { readonly name: 'steppingDown'; readonly peer: PeerStatus; readonly logEndOffset: bigint }
  /** The broker decides nothing more. No transition leaves this state. */
  | { readonly name: 'stopped' };

export type Member = Address & { readonly id: number };

/** A peer's response to CompareClusters. The status is 'unknown' for Apache Kafka, which lacks that API. */
export interface PeerResponse {
  readonly status: PeerStatus | 'unknown';
  readonly laterMetadata?: Buffer;
}

/** One CompareClusters request. With `expected`, it asks the receiver to rejoin the cluster as that member. */
export interface Call {
  readonly address: Address;
  readonly expected?: Member;
}

/** `own` is the status that this broker has sent, or will respond with. */
export type StartupEvent =
  | { readonly type: 'start' | 'tick' | 'stop' }
  | { readonly type: 'request'; readonly own: PeerStatus; readonly sender: PeerStatus; readonly expected: Member }
  /** `response` is undefined if the call has failed. */
  | { readonly type: 'response'; readonly own: PeerStatus; readonly call: Call; readonly response: PeerResponse | undefined }
  | { readonly type: 'replayed'; readonly logEndOffset: bigint; readonly image: MetadataImage };

export type StartupEffect =
  | { readonly type: 'scheduleTick'; readonly delayMs: number }
  | { readonly type: 'call'; readonly call: Call; readonly skipsBackoff?: boolean }
  /** Builds the image of the whole log, including uncommitted records. The event `replayed` follows. */
  | { readonly type: 'replayLog'; readonly logEndOffset: bigint }
  | { readonly type: 'savePeers'; readonly addresses: readonly string[] }
  | { readonly type: 'noteReplica'; readonly replica: PeerStatus }
  /** Appends an observer's batches to a log that still ends where `own` says. */
  | { readonly type: 'adopt'; readonly own: PeerStatus; readonly batches: Buffer }
  | { readonly type: 'allowElection'; readonly isProvisional: boolean }
  | { readonly type: 'confirmLeadership' | 'removeRejoinRequest' }
  /** Ends the run of the broker, after `rejoinRequest` is on disk. */
  | { readonly type: 'fail'; readonly error: Error; readonly rejoinRequest?: RejoinRequest | undefined }
  | { readonly type: 'log'; readonly fields: object; readonly message: string }
  /** Warnings with the same key are logged once a minute. */
  | { readonly type: 'warn'; readonly key: string; readonly fields: object; readonly message: string };
