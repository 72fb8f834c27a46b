import type { RequestOptions } from '#http/client/index.ts';
import type { api } from '../../api.ts';

export type Setting = Awaited<ReturnType<typeof api.getTopicConfig>>['config'][number];

/** New values by name. Null resets a setting to its default. */
type Changes = Record<string, string | null>;

export interface SettingsListProps {
  readonly settings: readonly Setting[];
  /** The `source` of settings that were changed for this topic, group or broker: `topic`, `group`, `broker` or `all brokers`. */
  readonly owner: string;
  /** Reads the settings again. */
  read(): Promise<readonly Setting[]>;
  /** Validates changes, and lists what they would delete. */
  check(config: Changes): Promise<{ readonly losses: readonly string[] }>;
  change(config: Changes, options: RequestOptions): Promise<unknown>;
  /** The id of the topic that the settings belong to. */
  readonly topicId?: string;
  onChanged(): void;
}
