import { api, useLoad } from '../../../../api.ts';

/** The number of partitions of a topic. Undefined while it loads, and after an error. */
export function usePartitionCount(topic: string): number | undefined {
  const { data } = useLoad((signal) => api.listTopics({ search: topic }, { signal }), [topic]);
  return data?.topics.find(({ name }) => name === topic)?.partitions;
}
