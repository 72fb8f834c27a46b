import { expect, test } from 'vitest';
import type { DirectCluster } from '../../brokers/direct-cluster.ts';
import { readOptions } from '../../options/read-set-up.ts';
import { replaceTopics } from './topics.ts';

test('replaceTopics retries CreateTopics for a topic whose deletion has not been processed yet', async () => {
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

/** Fakes a controller. A client auto-creates `orders` after each of the first `races` deletions. */
function controllerWithRaces(races: number) {
  const partitionCounts = new Map([['orders', 3]]);
  const send = async (_to: unknown, api: { name: string }, { topics }: { topics: { name: string; numPartitions: number }[] }) => {
    if (api.name === 'DeleteTopics') {
      for (const { name } of topics) partitionCounts.delete(name);
      if (races-- > 0) partitionCounts.set('orders', 1);
      return { responses: [] };
    }
    const results = topics.map(({ name }) => ({ name, errorCode: partitionCounts.has(name) ? 'TOPIC_ALREADY_EXISTS' : 'NONE' }));
    for (const { name, numPartitions } of topics) if (!partitionCounts.has(name)) partitionCounts.set(name, numPartitions);
    return { topics: results };
  };
  return { partitionCounts, cluster: { send } as unknown as DirectCluster };
}

const ordersTopics = readOptions({ topics: { orders: 3 } }).topics;

test('replacing a topic is retried if a client auto-creates the topic between the deletion and the creation', async () => {
  const { cluster, partitionCounts } = controllerWithRaces(2);

  await replaceTopics(cluster, ['orders'], ordersTopics);

  expect(partitionCounts.get('orders')).toBe(3);
});

test('replacing a topic fails if a client auto-creates it during every attempt', async () => {
  const { cluster } = controllerWithRaces(Number.POSITIVE_INFINITY);

  await expect(replaceTopics(cluster, ['orders'], ordersTopics)).rejects.toMatchObject({ errorName: 'TOPIC_ALREADY_EXISTS' });
});
