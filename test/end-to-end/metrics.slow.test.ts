import kafkajs from 'kafkajs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BrokersInProcess } from '../support/brokers-in-process.ts';
import { MetricsPage } from '../support/metrics-page.ts';
import { until } from '../support/until.ts';

let cluster: BrokersInProcess;
let kafka: kafkajs.Kafka;
let producer: kafkajs.Producer;
let admin: kafkajs.Admin;

beforeAll(async () => {
  cluster = await BrokersInProcess.start(3, { 'offsets.topic.num.partitions': '3', 'group.initial.rebalance.delay.ms': '0' });
  kafka = new kafkajs.Kafka({ brokers: cluster.bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING });
  producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
  admin = kafka.admin();
  await Promise.all([producer.connect(), admin.connect()]);
});
afterAll(async () => {
  await Promise.all([producer?.disconnect(), admin?.disconnect()]);
  await cluster?.[Symbol.asyncDispose]();
});

async function fetchMetricsPage(index: number, path = '/metrics', accept?: string, of = cluster): Promise<MetricsPage> {
  const response = await fetch(of.url(index, path), accept === undefined ? {} : { headers: { accept } });
  const text = await response.text();
  expect({ status: response.status, text: response.status === 200 ? '' : text }).toEqual({ status: 200, text: '' });
  return new MetricsPage(text);
}

function fetchAllMetricsPages(path?: string): Promise<MetricsPage[]> {
  return Promise.all(cluster.brokers.map((_, index) => fetchMetricsPage(index, path)));
}

/** Adds up metrics over all brokers, like a dashboard. */
async function sumMetrics(names: readonly string[], labels: Readonly<Record<string, string>>): Promise<Record<string, number>> {
  const pages = await fetchAllMetricsPages();
  return Object.fromEntries(names.map((name) => [name, pages.reduce((sum, page) => sum + page.sum(name, labels), 0)]));
}

async function write(topic: string, counts: readonly number[]): Promise<void> {
  const messages = counts.flatMap((count, partition) => Array.from({ length: count }, (_, i) => ({ partition, value: `record ${i}` })));
  await producer.send({ topic, messages, acks: -1 });
}

async function createTopic(topic: string, numPartitions: number, replicationFactor = 3): Promise<string> {
  await admin.createTopics({ topics: [{ topic, numPartitions, replicationFactor }], waitForLeaders: true });
  return topic;
}

async function commitOffsets(group: string, topic: string, offsets: readonly number[]): Promise<void> {
  const body = JSON.stringify({ offsets: offsets.map((offset, partition) => ({ topic, partition, offset })) });
  const response = await fetch(cluster.url(0, `/v1/groups/${group}/offsets`), { method: 'PUT', body });
  expect({ status: response.status, text: await response.text() }).toMatchObject({ status: 204 });
}

describe('the metrics page', () => {
  test('the metrics page is valid in the Prometheus text format and in OpenMetrics', async () => {
    await write(await createTopic('plain', 2), [1, 1]);

    for (const accept of ['*/*', 'application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5,*/*;q=0.1']) {
      const page = await fetchMetricsPage(0, '/metrics', accept);

      expect(page.isOpenMetrics).toBe(accept !== '*/*');
      const counters = [...page.families].filter(([, { type }]) => type === 'counter').map(([name]) => name);
      expect(counters.filter((name) => name.endsWith('_total') === page.isOpenMetrics)).toEqual([]);
      expect(counters.length).toBeGreaterThan(10);
      expect(page.series('kafkalite_scrape_success').filter(({ value }) => value !== 1)).toEqual([]);
    }
  });

  test.each([
    ['*/*', 'text/plain; version=0.0.4; charset=utf-8'],
    ['application/openmetrics-text; version=1.0.0', 'application/openmetrics-text; version=1.0.0; charset=utf-8'],
  ])('GET /metrics with the header "Accept: %s" returns the content type "%s"', async (accept, contentType) => {
    const response = await fetch(cluster.url(0, '/metrics'), { headers: { accept } });

    expect(response.headers.get('content-type')).toBe(contentType);
  });

  test('the metrics page returns an error with the valid values if a query parameter is invalid', async () => {
    const response = await fetch(cluster.url(0, '/metrics?detail=everything'));

    expect(response.status).toBe(400);
    expect(await response.json()).toMatchObject({
      error: 'Parameter "detail" must be "partition", not "everything".',
    });
  });

  test('with several brokers in one process, every broker returns the process metrics, even if scrapes are concurrent', async () => {
    const pages = await Promise.all([...cluster.brokers.keys(), 0, 1, 2, 0].map((index) => fetchMetricsPage(index)));

    for (const page of pages) expect(page.value('process_start_time_seconds')).toBeGreaterThan(0);
  });
});

describe('metrics after a known number of requests', () => {
  test('the metrics of all brokers add up to the records, bytes and requests that a topic has received', async () => {
    const topic = await createTopic('counted', 3);
    await write(topic, [3, 4, 5]);
    const group = 'counted-readers';
    const consumer = kafka.consumer({ groupId: group, maxWaitTimeInMs: 100 });
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    let read = 0;
    await consumer.run({ eachMessage: async () => void read++ });
    await until(() => read === 12, { forMs: 20_000 });
    await consumer.disconnect();

    const found = await sumMetrics(
      [
        'kafka_server_brokertopicmetrics_messagesin_total',
        'kafka_server_brokertopicmetrics_totalproducerequests_total',
        'kafka_server_brokertopicmetrics_failedproducerequests_total',
        'kafka_topic_partition_current_offset',
        'kafka_topic_partitions',
      ],
      { topic },
    );
    expect(found).toEqual({
      kafka_server_brokertopicmetrics_messagesin_total: 12,
      kafka_server_brokertopicmetrics_totalproducerequests_total: 3,
      kafka_server_brokertopicmetrics_failedproducerequests_total: 0,
      kafka_topic_partition_current_offset: 12,
      kafka_topic_partitions: 3,
    });
    const bytes = await sumMetrics(
      [
        'kafka_server_brokertopicmetrics_bytesin_total',
        'kafka_server_brokertopicmetrics_bytesout_total',
        'kafka_server_brokertopicmetrics_replicationbytesin_total',
        'kafka_server_brokertopicmetrics_replicationbytesout_total',
        'kafka_log_log_size',
        'kafkalite_topic_log_size_bytes',
      ],
      { topic },
    );
    const written = bytes['kafka_server_brokertopicmetrics_bytesin_total']!;
    expect(written).toBeGreaterThan(12 * 'record 1'.length);
    expect(bytes).toMatchObject({
      kafka_server_brokertopicmetrics_replicationbytesin_total: 2 * written,
      kafka_log_log_size: 3 * written,
      kafkalite_topic_log_size_bytes: 3 * written,
    });
    // Followers may fetch some records twice: a follower repeats its fetch when it starts to follow another partition.
    // Brokers also read the first unread record of each consumer group, to find the age of this record.
    expect(bytes['kafka_server_brokertopicmetrics_replicationbytesout_total']).toBeGreaterThanOrEqual(2 * written);
    expect(bytes['kafka_server_brokertopicmetrics_bytesout_total']).toBeGreaterThanOrEqual(written);
  });

  test('a rejected record batch is counted in the failed produce requests, but not in the records and bytes received', async () => {
    const topic = await createTopic('refused', 1);
    await admin.alterConfigs({
      validateOnly: false,
      resources: [{ type: kafkajs.ConfigResourceTypes.TOPIC, name: topic, configEntries: [{ name: 'max.message.bytes', value: '100' }] }],
    });

    const large = producer.send({ topic, messages: [{ value: 'x'.repeat(1000) }], acks: -1 });

    await expect(large).rejects.toThrow();
    const names = ['messagesin', 'bytesin', 'totalproducerequests', 'failedproducerequests'];
    const found = await sumMetrics(
      names.map((name) => `kafka_server_brokertopicmetrics_${name}_total`),
      { topic },
    );
    const [records, bytes, requests, failed] = Object.values(found);
    expect({ records, bytes }).toEqual({ records: 0, bytes: 0 });
    expect(failed).toBe(requests);
    expect(failed).toBeGreaterThan(0);
  });

  test('the metrics contain the number and duration of requests by API, and count Fetch requests of followers separately', async () => {
    const topic = await createTopic('timed', 1);
    const before = await fetchAllMetricsPages();
    for (let i = 0; i < 5; i++) await write(topic, [1]);

    const after = await fetchAllMetricsPages();

    const count = (pages: readonly MetricsPage[], name: string, labels: Record<string, string>) =>
      pages.reduce((sum, page) => sum + page.sum(name, labels), 0);
    const more = (name: string, labels: Record<string, string>) => count(after, name, labels) - count(before, name, labels);
    expect(more('kafkalite_request_duration_seconds_count', { api: 'Produce' })).toBe(5);
    expect(more('kafka_network_requestmetrics_requests_total', { request: 'Produce' })).toBe(5);
    expect(more('kafkalite_request_duration_seconds_sum', { api: 'Produce' })).toBeGreaterThan(0);
    expect(more('kafkalite_request_duration_seconds_count', { api: 'FetchFollower' })).toBeGreaterThan(5);
    expect(more('kafkalite_request_duration_seconds_count', { api: 'Fetch' })).toBe(0);
    const p99 = after.flatMap((page) => page.series('kafka_network_requestmetrics_totaltimems', { request: 'Produce', quantile: '0.99' }));
    expect(p99.some(({ value }) => value > 0)).toBe(true);
    for (const part of ['localtimems', 'remotetimems', 'requestqueuetimems', 'responsequeuetimems', 'responsesendtimems'])
      expect(
        after.flatMap((page) => page.series(`kafka_network_requestmetrics_${part}`, { request: 'FetchFollower', quantile: '0.95' })),
      ).not.toEqual([]);
  });

  test('the metrics contain the number of fsyncs, metadata log commits and connections', async () => {
    const before = await fetchAllMetricsPages();
    const topic = await createTopic('synced', 3);
    await write(topic, [1, 1, 1]);

    const after = await fetchAllMetricsPages();

    for (const [index, page] of after.entries()) {
      expect(page.value('kafkalite_fsync_seconds_count')).toBeGreaterThan(before[index]!.value('kafkalite_fsync_seconds_count'));
      expect(page.value('kafka_server_socket_server_metrics_connection_count', { listener: 'PLAINTEXT' })).toBeGreaterThan(0);
      expect(page.value('kafka_server_socket_server_metrics_connection_count', { listener: 'HTTP' })).toBeGreaterThan(0);
      expect(page.value('kafkalite_connections_refused_total')).toBe(0);
      expect(page.value('kafka_server_kafkaserver_brokerstate')).toBe(3);
    }
    const commits = (pages: readonly MetricsPage[]) => pages[cluster.controller]!.value('kafkalite_metadata_commit_seconds_count');
    expect(commits(after)).toBeGreaterThan(commits(before));
    const votes = after.map((page) => page.value('kafka_server_raftmetrics_current_vote'));
    expect(votes.filter((vote) => vote === cluster.controller + 1).length).toBeGreaterThanOrEqual(2);
  });

  test('the metrics contain the duration of HTTP requests by route and status', async () => {
    const before = await fetchMetricsPage(0);
    await fetch(cluster.url(0, '/consume?topic=nowhere&partition=0&offset=0'));
    await fetch(cluster.url(0, '/v1/groups/some-group'));
    await fetch(cluster.url(0, '/no/such/route'));

    const after = await fetchMetricsPage(0);

    const more = (route: string, status: number) =>
      after.sum('kafkalite_http_request_duration_seconds_count', { route, status: String(status) }) -
      before.sum('kafkalite_http_request_duration_seconds_count', { route, status: String(status) });
    expect([more('/consume', 404), more('/v1/groups/{group}', 404), more('', 404)]).toEqual([1, 1, 1]);
  });

  test('the metrics of a topic disappear after it is deleted', async () => {
    const topic = await createTopic('short-lived', 1);
    await write(topic, [2]);
    expect((await fetchAllMetricsPages()).flatMap((page) => page.samples.filter(({ labels }) => labels['topic'] === topic))).not.toEqual(
      [],
    );

    await admin.deleteTopics({ topics: [topic] });

    const left = async () =>
      (await fetchAllMetricsPages()).flatMap((page) => page.samples.filter(({ labels }) => labels['topic'] === topic));
    await until(async () => (await left()).length === 0, { forMs: 10_000 });
  });
});

describe('metrics of the cluster', () => {
  test('only the controller reports metrics of the whole cluster', async () => {
    const pages = await fetchAllMetricsPages();
    const { controller } = cluster;

    expect(pages.map((page) => page.value('kafka_controller_kafkacontroller_activecontrollercount'))).toEqual(
      pages.map((_, index) => (index === controller ? 1 : 0)),
    );
    const once = [
      'kafka_brokers',
      'kafka_controller_kafkacontroller_activebrokercount',
      'kafka_controller_kafkacontroller_fencedbrokercount',
      'kafka_controller_kafkacontroller_globaltopiccount',
      'kafka_controller_kafkacontroller_globalpartitioncount',
      'kafka_controller_kafkacontroller_offlinepartitionscount',
      'kafka_controller_kafkacontroller_preferredreplicaimbalancecount',
    ];
    for (const name of once)
      expect([name, pages.map((page) => page.series(name).length)]).toEqual([name, pages.map((_, i) => (i === controller ? 1 : 0))]);
    expect(pages[controller]!.value('kafka_brokers')).toBe(3);
    expect(pages[controller]!.series('kafka_broker_info').map(({ labels, value }) => [labels['address'], value])).toEqual(
      cluster.brokers.map(({ port }, index) => [`localhost:${port}`, index + 1]),
    );
  });

  test('only the leader of a partition reports its metrics, except the log end offset, which every replica reports', async () => {
    const topic = await createTopic('led', 3);
    await write(topic, [1, 2, 3]);
    const { topics } = await admin.fetchTopicMetadata({ topics: [topic] });
    const leaders = new Map(topics[0]!.partitions.map(({ partitionId, leader }) => [partitionId, leader]));

    const pages = await fetchAllMetricsPages();

    for (const [partition, leader] of leaders) {
      const labels = { topic, partition: String(partition) };
      const from = (name: string) => pages.flatMap((page, index) => page.series(name, labels).map(({ value }) => [index + 1, value]));
      expect(from('kafka_topic_partition_leader')).toEqual([[leader, leader]]);
      expect(from('kafka_topic_partition_current_offset')).toEqual([[leader, partition + 1]]);
      expect(from('kafka_topic_partition_oldest_offset')).toEqual([[leader, 0]]);
      expect(from('kafka_topic_partition_replicas')).toEqual([[leader, 3]]);
      expect(from('kafka_topic_partition_in_sync_replica')).toEqual([[leader, 3]]);
      expect(from('kafka_topic_partition_leader_is_preferred')).toEqual([[leader, 1]]);
      expect(from('kafka_topic_partition_under_replicated_partition')).toEqual([[leader, 0]]);
      expect(from('kafka_cluster_partition_underminisr')).toEqual([[leader, 0]]);
      expect(from('kafka_log_log_logendoffset')).toEqual([1, 2, 3].map((id) => [id, partition + 1]));
    }
    expect(pages.map((page) => page.series('kafka_server_raftmetrics_current_state')[0]!.labels['current_state']).sort()).toEqual([
      'follower',
      'follower',
      'leader',
    ]);
    expect(new Set(pages.map((page) => page.value('kafka_server_raftmetrics_current_leader')))).toEqual(new Set([cluster.controller + 1]));
  });

  test('only the coordinator of a consumer group reports its lag, in records and seconds', async () => {
    const topic = await createTopic('lagging', 2);
    const hourAgo = Date.now() - 3_600_000;
    const messages = [0, 1, 2, 3].map((i) => ({ partition: 0, value: `${i}`, timestamp: String(hourAgo + i * 1000) }));
    await producer.send({ topic, messages, acks: -1 });
    await write(topic, [0, 2]);
    await commitOffsets('laggards', topic, [1, 2]);

    const pages = await fetchAllMetricsPages();

    const from = (name: string, labels: Record<string, string>) =>
      pages.flatMap((page) => page.series(name, { consumergroup: 'laggards', ...labels }));
    const one = (name: string, labels: Record<string, string> = {}) => {
      const found = from(name, labels);
      expect([name, found.length]).toEqual([name, 1]);
      return found[0]!.value;
    };
    expect(one('kafka_consumergroup_current_offset', { topic, partition: '0' })).toBe(1);
    expect(one('kafka_consumergroup_lag', { topic, partition: '0' })).toBe(3);
    expect(one('kafka_consumergroup_lag', { topic, partition: '1' })).toBe(0);
    expect(one('kafka_consumergroup_current_offset_sum', { topic })).toBe(3);
    expect(one('kafka_consumergroup_lag_sum', { topic })).toBe(3);
    expect(one('kafka_consumergroup_members')).toBe(0);
    const seconds = (Date.now() - hourAgo - 1000) / 1000;
    expect(one('kafka_consumergroup_group_lag_seconds', { topic, partition: '0', group: 'laggards' })).toBeCloseTo(seconds, -1.5);
    expect(one('kafka_consumergroup_group_lag_seconds', { topic, partition: '1' })).toBe(0);
    expect(one('kafka_consumergroup_group_max_lag_seconds', { group: 'laggards' })).toBeCloseTo(seconds, -1.5);
    expect(one('kafka_consumergroup_group_topic_sum_lag', { topic, group: 'laggards' })).toBe(3);
  });

  test('scrapes read the first unread record of a consumer group only once per committed offset', async () => {
    const topic = await createTopic('looked-at', 3);
    await write(topic, [5, 5, 5]);
    await commitOffsets('onlookers', topic, [2, 2, 2]);
    // The metrics of a topic leave these reads out, so count the requests to the two other leaders.
    const requests = 'kafka_network_requestmetrics_requests_total';
    const countFetches = async () => (await sumMetrics([requests], { request: 'Fetch' }))[requests]!;
    await fetchAllMetricsPages();
    const before = await countFetches();

    for (let scrape = 0; scrape < 10; scrape++) await fetchAllMetricsPages();

    // The history of the groups makes a few reads of its own, at any moment. Without the cache, each scrape would read.
    const after = await countFetches();
    expect(after - before).toBeLessThan(10);
    await commitOffsets('onlookers', topic, [3, 3, 3]);
    await fetchAllMetricsPages();
    expect(await countFetches()).toBeGreaterThan(after);
  });
});

describe('size of the metrics page', () => {
  test('with more than 1,000 partitions, the metrics page has no values per partition, unless the scrape requests them', async () => {
    const topic = await createTopic('wide', 1000, 1);
    await commitOffsets(
      'wide-readers',
      topic,
      Array.from({ length: 1000 }, () => 0),
    );

    const pages = await fetchAllMetricsPages();

    expect(
      pages.flatMap((page) =>
        page.samples.filter(
          ({ labels }) => labels['partition'] !== undefined && labels['topic'] === topic && labels['consumergroup'] === undefined,
        ),
      ),
    ).toEqual([]);
    for (const page of pages) expect(page.samples.length).toBeLessThan(3500);
    expect(pages.reduce((sum, page) => sum + page.sum('kafka_topic_partitions', { topic }), 0)).toBe(1000);
    const detailed = await fetchAllMetricsPages('/metrics?detail=partition');
    expect(detailed.flatMap((page) => page.series('kafka_topic_partition_leader', { topic }))).toHaveLength(1000);
  });
});

describe('a scrape during a failure', () => {
  test('while a partition leader is down, a scrape of another broker is fast and omits only metrics that need this leader', async () => {
    const topic = await createTopic('half', 3, 1);
    await write(topic, [1, 1, 1]);
    await commitOffsets('half-readers', topic, [0, 0, 0]);
    const { topics } = await admin.fetchTopicMetadata({ topics: [topic] });
    const coordinator = await coordinatorOf('half-readers');
    const { partitionId: lost, leader: stoppedLeader } = topics[0]!.partitions.find(({ leader }) => leader !== coordinator)!;
    await cluster.brokers[stoppedLeader - 1]!.stop();

    const detailed = '/metrics?detail=partition';
    const began = performance.now();
    const page = await fetchMetricsPage(coordinator - 1, detailed);

    expect(performance.now() - began).toBeLessThan(4000);
    const lags = page.series('kafka_consumergroup_lag', { consumergroup: 'half-readers' });
    const led = topics[0]!.partitions.filter(({ leader }) => leader !== stoppedLeader).map(({ partitionId }) => String(partitionId));
    expect(lags.map(({ labels }) => labels['partition']).sort()).toEqual(led.sort());
    expect(page.series('kafka_consumergroup_lag_sum', { consumergroup: 'half-readers' })).toEqual([]);
    expect(page.value('kafkalite_scrape_success', { collector: 'consumer_groups' })).toBe(1);
    expect(page.series('kafka_consumergroup_current_offset', { consumergroup: 'half-readers' })).toHaveLength(3);
    let pages: MetricsPage[] = [];
    const leaderSeries = () => pages.flatMap((each) => each.series('kafka_topic_partition_leader', { topic, partition: String(lost) }));
    const others = [...cluster.brokers.keys()].filter((index) => index !== stoppedLeader - 1);
    const details = () => JSON.stringify(leaderSeries());
    await until(
      async () => {
        pages = await Promise.all(others.map((index) => fetchMetricsPage(index, detailed)));
        return leaderSeries().length === 1 && leaderSeries()[0]!.value === -1;
      },
      { forMs: 15_000, details },
    );
    expect(pages.reduce((sum, each) => sum + each.sum('kafka_server_replicamanager_isrshrinks_total'), 0)).toBeGreaterThan(0);
  });
});

describe('a single broker', () => {
  test('a broker that has not joined a cluster yet reports the broker state STARTING (1), and no metrics of the cluster', async () => {
    await using lonely = await BrokersInProcess.startFirstBrokers(1, 3);

    const page = await fetchMetricsPage(0, '/metrics', undefined, lonely);

    expect(page.value('kafka_server_kafkaserver_brokerstate')).toBe(1);
    expect(page.value('kafka_controller_kafkacontroller_activecontrollercount')).toBe(0);
    expect(page.value('kafka_server_raftmetrics_current_leader')).toBe(-1);
    expect(page.series('kafka_brokers')).toEqual([]);
    expect(page.series('kafkalite_scrape_success').filter(({ value }) => value !== 1)).toEqual([]);
  });

  test('a broker with a failed disk reports an offline log directory', async () => {
    await using broken = await BrokersInProcess.start(1);
    expect((await fetchMetricsPage(0, '/metrics', undefined, broken)).value('kafka_log_logmanager_offlinelogdirectorycount')).toBe(0);
    const client = new AbortController();
    const post = (path: string, body: object) =>
      fetch(broken.url(0, path), { method: 'POST', body: JSON.stringify(body), signal: client.signal });
    await post('/create-topic', { topic: 'test', partitions: 1 });
    broken.disks[0]!.failNext('sync', 'EIO', { path: 'test-0' });

    // The broker cannot tell whether the message was written, so it responds only after the request timeout.
    const producing = post('/produce', { topic: 'test', partition: 0, message: 'lost' });

    let page = await fetchMetricsPage(0, '/metrics', undefined, broken);
    await until(
      async () => {
        page = await fetchMetricsPage(0, '/metrics', undefined, broken);
        return page.value('kafka_log_logmanager_offlinelogdirectorycount') === 1;
      },
      { forMs: 10_000 },
    );
    expect(page.series('kafkalite_scrape_success').filter(({ value }) => value !== 1)).toEqual([]);
    client.abort();
    await expect(producing).rejects.toThrow();
  });
});

/** Finds the coordinator with FindCoordinator, because kafkajs does not expose it. */
async function coordinatorOf(group: string): Promise<number> {
  const response = await fetch(cluster.url(0, `/v1/groups/${group}`));
  return ((await response.json()) as { coordinator: number }).coordinator;
}
