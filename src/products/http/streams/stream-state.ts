import type { Position } from './offset.ts';

/** A range of messages that a forked stream inherits. The messages are stored in the topic of another stream. */
export interface InheritedMessages {
  readonly topic: string;
  readonly topicId: string;
  /** The position in the forked stream that corresponds to offset 0 of the source topic. */
  readonly base: Position;
  /** End of the inherited messages, exclusive. */
  readonly until: Position;
}

/** A forked stream that was registered in the log of its source stream. */
export interface RegisteredFork {
  readonly topic: string;
  readonly topicId: string;
  /** Offset of the batch that registered the previous fork. */
  readonly previous?: number | undefined;
}

/** The last accepted request of a producer: the hash of its Producer-Id, its Producer-Epoch, and its Producer-Seq. */
export type ProducerState = readonly [key: string, epoch: number, sequence: number];

/**
 * State of a stream. Each append writes the new state with its messages, so the topic's last batch has the current state. Servers keep no
 * state. Any client with WRITE on the topic can forge the state. So the state alone never causes a deletion, and other topics that it names
 * are accessed with the current client's rights.
 */
export interface StreamState {
  readonly contentType: string;
  /** Position after the last message. */
  readonly tail: Position;
  readonly isClosed?: true | undefined;
  /** Idle time in seconds after which the stream expires. */
  readonly ttl?: number | undefined;
  /** Time at which the stream expires, in milliseconds since 1970. */
  readonly expiresAt?: number | undefined;
  /** The last Stream-Seq. */
  readonly sequence?: string | undefined;
  /** The last accepted request of each producer. The most recently active producer comes last. */
  readonly producers?: readonly ProducerState[] | undefined;
  /** The fork request that created this stream. */
  readonly forkedFrom?: { readonly stream: string; readonly offset: Position; readonly subOffset: number } | undefined;
  /** Position in the stream that corresponds to offset 0 of its topic. Above 0 only in forks. */
  readonly base?: Position | undefined;
  readonly inherited?: readonly InheritedMessages[] | undefined;
  readonly lastFork?: RegisteredFork | undefined;
  /** `deleted`: the stream was deleted, but its forks still use its messages. `gone`: the topic of the stream is about to be deleted. */
  readonly removal?: 'deleted' | 'gone' | undefined;
}
