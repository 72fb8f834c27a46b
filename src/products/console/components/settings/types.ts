import type { api } from '../../api.ts';

export type Setting = Awaited<ReturnType<typeof api.getTopicConfig>>['config'][number];

export interface SettingsListProps {
  readonly settings: readonly Setting[];
  /** The `source` of settings that were changed for this topic, group or broker: `topic`, `group`, `broker` or `all brokers`. */
  readonly owner: string;
  /** Changes a setting. Null resets it to its default. */
  change(name: string, value: string | null, options: { readonly dryRun: boolean }): Promise<unknown>;
  /** Says what a change would delete. Undefined if it deletes nothing. */
  findConsequences?(name: string, value: string): Promise<string | undefined>;
  onChanged(): void;
}
