import type { api } from '../../api.ts';

export type Group = Awaited<ReturnType<typeof api.getGroup>>;

/** A change that the user has started: to the whole group, or to one topic. */
export interface GroupChange {
  readonly type: 'reset' | 'delete' | 'delete offsets';
  readonly topic?: string;
}
