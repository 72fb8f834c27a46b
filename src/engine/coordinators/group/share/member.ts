import type { Assignment } from '../modern/assignment.ts';
import type { ModernMember } from '../modern/reconcile.ts';

export interface ShareMember extends ModernMember {
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly subscribedTopicNames: readonly string[];
  readonly assigned: Assignment;
}
