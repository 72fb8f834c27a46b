import type { JoinGroupRequest } from '#protocol/apis/join-group.ts';
import { copyToKeep } from '#util';
import type { MemberProtocol } from './member.ts';

/** Client id and address of the client that sent a request. */
export interface Caller {
  readonly clientId: string;
  /** The client's address in Kafka's format, such as `/127.0.0.1`. */
  readonly clientHost: string;
}

/** A caller that can subscribe to a regular expression. */
export interface Subscriber extends Caller {
  /** Whether the caller is authorized to describe a topic. A subscribed regular expression matches only topics for which this is true. */
  mayDescribe(topic: string): boolean;
}

/** A decoded JoinGroup request, with the features that its version supports. */
export interface JoinRequest extends Caller {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  readonly protocolType: string;
  readonly protocols: readonly MemberProtocol[];
  /**
   * True for JoinGroup version 4 and later: a new member first gets a member id, and joins with a second request. In older versions, a
   * client that loses the response and retries joins as two members (KIP-394).
   */
  readonly requiresMemberId: boolean;
  /** True for JoinGroup version 9 and later: the response can tell a restarted group leader not to compute a new assignment (KIP-814). */
  readonly canSkipAssignment: boolean;
}

export function parseJoinRequest(request: JoinGroupRequest, caller: Caller, apiVersion: number): JoinRequest {
  const { memberId, groupInstanceId, sessionTimeoutMs, protocolType } = request;
  return {
    ...caller,
    memberId,
    groupInstanceId,
    sessionTimeoutMs,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs < 0 ? sessionTimeoutMs : request.rebalanceTimeoutMs,
    protocolType,
    // Copies the metadata, so that the network buffer can be released.
    protocols: request.protocols.map(({ name, metadata }) => ({ name, metadata: copyToKeep(metadata) })),
    requiresMemberId: apiVersion >= 4,
    canSkipAssignment: apiVersion >= 9,
  };
}
