import type { api } from '../../api.ts';

export type Group = Awaited<ReturnType<typeof api.getGroup>>;

/** A reset or deletion that the user has started. It applies to the whole group, or to one of its topics. */
export interface GroupChange {
  readonly type: 'reset' | 'delete' | 'delete offsets';
  readonly topic?: string;
}
