import type { api } from '../../api.ts';

export type Topic = Awaited<ReturnType<typeof api.listTopics>>['topics'][number];

export interface TopicViewProps {
  readonly topic: string;
  /** Call this after a change to the topic, so that the topic's summary line above the view is loaded again. */
  onChanged(): void;
}
