import type { api } from '../../api.ts';

export type Topic = Awaited<ReturnType<typeof api.listTopics>>['topics'][number];

export interface TopicViewProps {
  readonly topic: string;
  /** Call this after a change to the topic, so that the facts above the view are loaded again. */
  onChanged(): void;
}
