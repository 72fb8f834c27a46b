import type { AclImage, MetadataImage } from '#metadata';
import type { KafkaError } from '#protocol';
import type { CurrentTime, Decision, DecisionContext, DeferredResponse, RequestId, StateMemory } from '../runtime/index.ts';
import type { GroupConfig, ModernGroupConfig, StreamsGroupConfig } from './config.ts';
import type { GroupRecord } from './records.ts';

/**
 * Returns the existing topics whose full name matches an RE2 regular expression. Returns undefined while the search is still running.
 * @throws KafkaError INVALID_REGULAR_EXPRESSION
 */
export type MatchTopics = (regularExpression: string) => readonly string[] | undefined;

export type TopicsImage = MetadataImage['topics'];

export type GroupDecision<Response> = Decision<Response, GroupRecord>;

export type GroupType = 'classic' | 'consumer' | 'share' | 'streams';

/** The methods of GroupTimers that a group may call while it processes a request or timer. */
export interface Timers {
  set(name: string, at: number, action: (builder: DecisionBuilder) => void): void;
  cancel(name: string): (() => void) | undefined;
  has(name: string): boolean;
  at(name: string): number | undefined;
}

/** Settings, topics and timers that the coordinator provides to its groups. */
export interface GroupServices {
  readonly timers: Timers;
  readonly config: GroupConfig;
  /** Memory limit for the state of all groups and transactions on this broker. */
  readonly memory: StateMemory;
  /** All topics in the latest metadata. */
  readonly topics: TopicsImage;
  /** All ACLs in the latest metadata. */
  readonly acls: AclImage;
  /** Returns the settings of one consumer group. Each setting defaults to the broker setting. */
  configOf(groupId: string): ModernGroupConfig;
  shareConfigOf(groupId: string): ModernGroupConfig;
  streamsConfigOf(groupId: string): StreamsGroupConfig;
  groupOf(groupId: string): { readonly type: GroupType; readonly isEmpty: boolean } | undefined;
  /** Offset in the metadata log up to which {@link topics} is current. */
  readonly metadataVersion: bigint;
  readonly matchTopics: MatchTopics;
  /** Generates the id of a new group member. */
  generateMemberId(): string;
}

/** Collects the records to append and the responses to send while one request changes a group. */
export class DecisionBuilder {
  readonly services: GroupServices;
  readonly scope: DecisionContext;
  readonly records: GroupRecord[] = [];
  readonly #deferredResponses: DeferredResponse[] = [];
  readonly #undo: ((error: KafkaError, builder: DecisionBuilder) => void)[] = [];

  constructor(host: GroupServices, scope: DecisionContext) {
    this.services = host;
    this.scope = scope;
  }

  get now(): CurrentTime {
    return this.scope.now;
  }

  /** Identifies the current request, so that a later request or timer can respond to it. */
  get requestId(): RequestId {
    return this.scope.requestId;
  }

  /** Responds to a pending request, for example the JoinGroup of another member. Does nothing if `requestId` is undefined. */
  respondTo(requestId: RequestId | undefined, response: unknown): void {
    if (requestId !== undefined) this.#deferredResponses.push({ requestId, response });
  }

  /** Responds to the current request. */
  respond(response: unknown): void {
    this.respondTo(this.requestId, response);
  }

  /**
   * Registers a function that is called if the records cannot be appended. The function restores state that is not in the log, such as
   * timers. It can respond to requests, but must not create records.
   */
  onAppendFailure(undo: (error: KafkaError, builder: DecisionBuilder) => void): void {
    this.#undo.push(undo);
  }

  decision<Response>(
    options: Pick<Decision<Response, GroupRecord>, 'response' | 'transaction' | 'maySplit' | 'onApplied'> = {},
  ): Decision<Response, GroupRecord> {
    return {
      ...options,
      records: this.records,
      deferredResponses: this.#deferredResponses,
      onAppendFailure: (error, scope) => this.undoFailedAppend(error, scope),
    };
  }

  undoFailedAppend(error: KafkaError, scope: DecisionContext): readonly DeferredResponse[] {
    const builder = new DecisionBuilder(this.services, scope);
    for (const undo of this.#undo) undo(error, builder);
    // The responses of the undo functions come first, because only the first response to a request is sent. The original responses follow,
    // so that every request gets a response.
    return [...builder.#deferredResponses, ...this.#deferredResponses];
  }
}
