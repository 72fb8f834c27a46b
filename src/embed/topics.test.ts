import { expect, test } from 'vitest';
import type { DirectCluster } from './direct-cluster.ts';
import { readOptions } from './read-set-up.ts';
import { replaceTopics } from './topics.ts';

test('replaceTopics creates a topic again if the request to delete it arrived later', async () => {
  const requests: string[] = [];
  const send = async (_: unknown, { name: api }: { name: string }, { topics }: { topics: readonly { name: string }[] }) => {
    requests.push(`${api} ${topics.map(({ name }) => name)}`);
    const isFirstCreation = requests.filter((request) => request.startsWith('CreateTopics')).length === 1;
    const results = topics.map(({ name }) => ({
      name,
      errorCode: api === 'CreateTopics' && isFirstCreation && name === 'orders' ? 'TOPIC_ALREADY_EXISTS' : 'NONE',
      errorMessage: null,
    }));
    return { topics: results, responses: results };
  };

  await replaceTopics({ send } as unknown as DirectCluster, ['orders', 'old'], readOptions({ topics: ['orders', 'bills'] }).topics);

  expect(requests).toEqual(['DeleteTopics orders,old', 'CreateTopics orders,bills', 'CreateTopics orders']);
});
