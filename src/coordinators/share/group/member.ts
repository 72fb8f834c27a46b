import type { Assignment } from '../../group/modern/assignment.ts';
import type { ModernMember } from '../../group/modern/reconcile.ts';

export interface ShareMember extends ModernMember {
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly subscribedTopicNames: readonly string[];
  readonly assigned: Assignment;
}
