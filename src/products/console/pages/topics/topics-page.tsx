import type { JSX } from 'preact';
import type { PageProps } from '../../router.tsx';
import { TopicList } from './topic-list.tsx';
import { TopicPage } from './topic-page.tsx';

/** `/topics`: the list of topics. `/topics/{topic}/...`: one topic. */
export default function TopicsPage({ parts: [topic, view] }: PageProps): JSX.Element {
  return topic === undefined ? <TopicList /> : <TopicPage key={topic} topic={topic} view={view} />;
}
