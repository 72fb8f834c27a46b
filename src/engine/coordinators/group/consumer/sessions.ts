import type { DecisionBuilder } from '../decision-builder.ts';
import { type RemoveTimedOutMember, restartSessionTimeout } from '../modern/sessions.ts';
import type { ConsumerMember } from './member.ts';

/** Restarts the session timeout of a member. A member with the classic protocol has its own timeout. */
export function restartConsumerSession(
  groupId: string,
  { memberId, classic }: ConsumerMember,
  builder: DecisionBuilder,
  remove: RemoveTimedOutMember,
): void {
  const timeoutMs = classic?.sessionTimeoutMs ?? builder.services.configOf(groupId).sessionTimeoutMs;
  restartSessionTimeout(groupId, memberId, timeoutMs, builder, remove);
}
