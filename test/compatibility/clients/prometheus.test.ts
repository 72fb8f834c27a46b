import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import kafkajs from 'kafkajs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { codeBlocksOf } from '../../support/pages.ts';
import { isFree } from '../../support/ports.ts';
import { until } from '../../support/until.ts';
import { thirdParty } from './installed.ts';
import { KafkaTools } from './kafka-tools.ts';
import { defaultPort, PrometheusProcess, promtool, type Series } from './prometheus/prometheus-process.ts';
import { publicAlerts, publicQueries } from './prometheus/public-queries.ts';

const deployDirectory = join(import.meta.dirname, '..', '..', '..', 'deploy');
const dashboard = readFileSync(join(deployDirectory, 'grafana', 'dashboards', 'kafka-lite-cluster.json'), 'utf8');
const { panels } = JSON.parse(dashboard) as {
  panels: { title: string; type: string; targets?: { expr: string; legendFormat?: string }[] }[];
};
const dashboardQueries = panels.flatMap(({ title, type, targets = [] }) =>
  targets.map(({ expr, legendFormat }) => ({
    title,
    type,
    legend: legendFormat,
    query: expr.replaceAll(/\$__(rate_interval|range)/g, '1m').replaceAll(/\$\w+/g, '.*'),
  })),
);

/**
 * Expected warnings of promtool. They are about names that public dashboards need: gauges with the suffix _count or _sum, and gauges of the
 * npm package prom-client with the suffix _total.
 */
const knownLintErrors = [
  'kafka_server_socket_server_metrics_connection_count non-histogram and non-summary metrics should not have "_count" suffix',
  'kafka_consumergroup_current_offset_sum non-histogram and non-summary metrics should not have "_sum" suffix',
  'kafka_consumergroup_lag_sum non-histogram and non-summary metrics should not have "_sum" suffix',
  'nodejs_active_handles_total non-counter metrics should not have "_total" suffix',
  'nodejs_active_requests_total non-counter metrics should not have "_total" suffix',
  'nodejs_active_resources_total non-counter metrics should not have "_total" suffix',
];

describe.runIf(thirdParty.prometheus !== undefined)('scraping our brokers with Prometheus', () => {
  const command = thirdParty.prometheus!;
  let brokers: BrokerProcesses;
  let prometheus: PrometheusProcess;
  let kafka: kafkajs.Kafka;
  let admin: kafkajs.Admin;

  beforeAll(async () => {
    brokers = await BrokerProcesses.start(3, {
      args: ['--config', 'offsets.topic.num.partitions=3', '--config', 'group.initial.rebalance.delay.ms=0'],
    });
    prometheus = new PrometheusProcess(command);
    await prometheus.start(brokers.ids.map((id) => `localhost:${brokers.port(id)}`));
    kafka = new kafkajs.Kafka({ brokers: brokers.bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING });
    admin = kafka.admin();
    await admin.connect();
    await createTraffic();
    // rate() needs several scrapes.
    await until(async () => (await prometheus.query('count_over_time(kafka_consumergroup_lag[1m]) > 2')).length >= 3, { forMs: 20_000 });
  });
  afterAll(async () => {
    await admin?.disconnect();
    await prometheus?.stop();
    await brokers?.stop();
  });

  /** Writes records to three partitions. One consumer group has read some of these records, and another group reads all of them. */
  async function createTraffic(): Promise<void> {
    await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 3, replicationFactor: 3 }], waitForLeaders: true });
    const producer = kafka.producer();
    await producer.connect();
    for (let round = 0; round < 5; round++) {
      const messages = Array.from({ length: 300 }, (_, i) => ({ partition: i % 3, value: `order ${round} ${i} ${'x'.repeat(i)}` }));
      await producer.send({ topic: 'orders', messages, acks: -1 });
    }
    await producer.disconnect();
    const offsets = [0, 1, 2].map((partition) => ({ topic: 'orders', partition, offset: 100 + partition }));
    const put = await fetch(brokers.url(1, '/v1/groups/slow/offsets'), { method: 'PUT', body: JSON.stringify({ offsets }) });
    expect(put.status).toBe(204);
    const consumer = kafka.consumer({ groupId: 'quick', maxWaitTimeInMs: 100 });
    await consumer.connect();
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    let read = 0;
    await consumer.run({ eachMessage: async () => void read++ });
    await until(() => read === 1500, { forMs: 20_000 });
    await consumer.disconnect();
  }

  const firing = async (name: string) => (await prometheus.alerts()).filter((alert) => alert.name === name && alert.state === 'firing');

  /** The values of the dashboard's tiles, by title. A tile without a value shows "Unknown". */
  async function readTiles(): Promise<Record<string, number | undefined>> {
    const tiles = dashboardQueries.filter(({ type }) => type === 'stat');
    return Object.fromEntries(await Promise.all(tiles.map(async ({ title, query }) => [title, (await prometheus.query(query))[0]?.value])));
  }

  test('promtool accepts the shipped configuration', async () => {
    for (const args of [
      ['check', 'config', 'prometheus.yml'],
      ['check', 'rules', 'alerts.yml'],
    ]) {
      const { code, stdout, stderr } = await promtool(command, args);
      expect({ args, code, output: code === 0 ? '' : stdout + stderr }).toEqual({ args, code: 0, output: '' });
    }
  });

  test('promtool warns only about metric names that public dashboards need', async () => {
    const page = await (await fetch(brokers.url(1, '/metrics'))).text();

    const { stderr, stdout } = await promtool(command, ['check', 'metrics'], page);

    expect(new Set((stderr + stdout).trim().split('\n'))).toEqual(new Set(knownLintErrors));
  });

  test('Prometheus scrapes all brokers and evaluates all rules with the shipped configuration', async () => {
    const targets = await prometheus.targets();
    expect(targets.map(({ health, lastError }) => ({ health, lastError }))).toEqual(
      brokers.ids.map(() => ({ health: 'up', lastError: '' })),
    );

    await until(async () => (await prometheus.rules()).every(({ health }) => health === 'ok'), {
      forMs: 10_000,
      details: () => 'a rule was not evaluated',
    });
    const rules = await prometheus.rules();
    expect(rules.map(({ name }) => name).sort()).toEqual(
      readFileSync(join(deployDirectory, 'prometheus', 'alerts.yml'), 'utf8')
        .match(/(?<=- (?:alert|record): )\S+/g)!
        .sort(),
    );
    expect(rules.filter(({ lastError }) => lastError !== undefined && lastError !== '')).toEqual([]);
  });

  test('the command in docs/operating/metrics.md starts Prometheus, which scrapes all brokers', { timeout: 90_000 }, async ({ skip }) => {
    const [line, ...others] = codeBlocksOf('docs/operating/metrics.md').filter(
      ({ note }) => note === 'run by test/compatibility/clients/prometheus.test.ts',
    );
    expect(others).toEqual([]);
    if (!(await isFree(defaultPort))) return skip(`port ${defaultPort} is in use`);
    const shown = new PrometheusProcess(command);
    try {
      await shown.startAsShown(
        line!.code.trim(),
        brokers.ids.map((id) => `localhost:${brokers.port(id)}`),
      );

      // The shipped configuration scrapes every 15 seconds.
      const health = async () => (await shown.targets()).map((target) => target.health);
      await until(async () => (await health()).join() === 'up,up,up', { forMs: 60_000 });
      expect((await shown.rules()).map(({ name }) => name)).toContain('KafkaLiteBrokerDown');
    } finally {
      await shown.stop();
    }
  });

  test('a healthy cluster triggers no alerts, whether from our alert rules or from those of other public projects', async () => {
    const ours = (await prometheus.alerts()).filter(({ labels }) => labels['consumergroup'] !== 'slow').map(({ name }) => name);
    // This test is too short for the trend of the disk. The group `slow` is behind on purpose.
    expect(ours.filter((name) => name !== 'KafkaLiteDiskFillsUp')).toEqual([]);
    for (const alert of publicAlerts) expect([alert, await prometheus.query(alert)]).toEqual([alert, []]);
  });

  test.each(publicQueries)('Prometheus returns data for the public dashboard query %s', async (query) => {
    const found = await prometheus.query(query);

    expect(found).not.toEqual([]);
    expect(found.every(({ value }) => Number.isFinite(value))).toBe(true);
  });

  test('Prometheus returns data for all queries of the shipped dashboard', async () => {
    expect(dashboardQueries.length).toBeGreaterThan(25);

    for (const { title, query } of dashboardQueries)
      expect([title, query, (await prometheus.query(query)).length > 0]).toEqual([title, query, true]);
  });

  test("the dashboard's graphs by broker have one line for each broker, with its id and its address", async () => {
    const graphs = dashboardQueries.filter(({ legend }) => legend?.includes('{{instance}}'));
    expect(graphs.length).toBeGreaterThan(5);

    for (const { title, query } of graphs) {
      const lines = (await prometheus.query(query)).map(({ metric }) => `${metric['broker']} ${metric['instance']}`);
      expect(lines.sort(), title).toEqual(brokers.ids.map((id) => `${id} localhost:${brokers.port(id)}`));
    }
  });

  describe.runIf(thirdParty.kafkaTools !== undefined)("metrics that Apache Kafka's tools also print", () => {
    let tools: KafkaTools;
    beforeAll(() => {
      tools = new KafkaTools();
    });
    afterAll(() => tools?.stop());

    const tool = (name: Parameters<KafkaTools['run']>[0], ...args: string[]) =>
      tools.succeed(name, ['--bootstrap-server', brokers.bootstrap, ...args]);
    const byLabels = (series: readonly Series[], ...labels: string[]) =>
      Object.fromEntries(series.map(({ metric, value }) => [labels.map((label) => metric[label]).join(' '), value]));

    test('the metrics for lag and committed offsets have the same values as the output of kafka-consumer-groups', async () => {
      const printed = await tool('consumerGroups', '--describe', '--all-groups');
      const rows = printed
        .split('\n')
        .map((line) => line.trim().split(/\s+/))
        .filter(([, topic]) => topic === 'orders');
      expect(rows).toHaveLength(6);

      const lags = byLabels(await prometheus.query('kafka_consumergroup_lag'), 'consumergroup', 'topic', 'partition');
      const offsets = byLabels(await prometheus.query('kafka_consumergroup_current_offset'), 'consumergroup', 'topic', 'partition');

      expect(lags).toEqual(
        Object.fromEntries(rows.map(([group, topic, partition, , , lag]) => [`${group} ${topic} ${partition}`, Number(lag)])),
      );
      expect(offsets).toEqual(
        Object.fromEntries(rows.map(([group, topic, partition, offset]) => [`${group} ${topic} ${partition}`, Number(offset)])),
      );
      expect(await prometheus.value('kafka_consumergroup_lag_sum{consumergroup="slow"}')).toBe(1500 - 303);
      expect(await prometheus.value('sum(kafka_consumergroup_lag_sum{consumergroup="quick"})')).toBe(0);
    });

    test('the metrics for the earliest and latest offsets of partitions have the same values as the output of kafka-get-offsets', async () => {
      for (const [time, metric] of [
        ['latest', 'kafka_topic_partition_current_offset'],
        ['earliest', 'kafka_topic_partition_oldest_offset'],
      ] as const) {
        const rows = (await tool('offsets', '--time', time)).trim().split('\n');
        const expectedValues = Object.fromEntries(
          rows.map((row) => row.split(':')).map(([topic, partition, offset]) => [`${topic} ${partition}`, Number(offset)]),
        );

        expect(byLabels(await prometheus.query(metric), 'topic', 'partition')).toEqual(expectedValues);
      }
    });

    test('the metric for the size of logs has the same values as the output of kafka-log-dirs', async () => {
      const printed = (await tool('logDirs', '--describe')).trim().split('\n').at(-1)!;
      const { brokers: described } = JSON.parse(printed) as {
        brokers: { broker: number; logDirs: { partitions: { partition: string; size: number }[] }[] }[];
      };
      const expectedValues = described.flatMap(({ broker, logDirs }) =>
        logDirs.flatMap(({ partitions }) =>
          partitions.map(({ partition, size }) => [`localhost:${brokers.port(broker)} ${partition}`, size]),
        ),
      );

      const found = (await prometheus.query('kafka_log_log_size')).map(({ metric, value }) => [
        `${metric['instance']} ${metric['topic']}-${metric['partition']}`,
        value,
      ]);

      expect(Object.fromEntries(found)).toEqual(Object.fromEntries(expectedValues));
    });
  });

  test('while a broker is down, alerts fire, and the metrics agree with kafka-topics on the under-replicated partition count', async () => {
    const tools = thirdParty.kafkaTools === undefined ? undefined : new KafkaTools();
    const victim = 2;

    await brokers.kill(victim, 'SIGKILL');

    await until(async () => (await firing('KafkaLiteBrokerDown')).length > 0, { forMs: 20_000 });
    expect((await firing('KafkaLiteBrokerDown')).map(({ labels }) => [labels['broker'], labels['kafka_cluster']])).toEqual([
      [String(victim), 'kafka-lite-cluster'],
    ]);
    await until(async () => (await prometheus.query('kafkalite:problem{kind="under-replicated"}')).length === 1, { forMs: 20_000 });
    await until(async () => (await prometheus.query('kafka_brokers == 2')).length === 1, { forMs: 20_000 });
    expect(await readTiles()).toMatchObject({ Health: 2, 'Brokers down': 1, Controller: 0 });
    expect(await prometheus.value('sum(kafka_controller_kafkacontroller_activecontrollercount)')).toBe(1);
    if (tools !== undefined) {
      const args = ['--bootstrap-server', brokers.bootstrap, '--describe', '--under-replicated-partitions'];
      const rows = (await tools.succeed('topics', args)).match(/^\s*Topic: /gm) ?? [];
      expect(rows.length).toBeGreaterThan(0);
      await until(async () => (await prometheus.value('sum(kafka_server_replicamanager_underreplicatedpartitions)')) === rows.length, {
        forMs: 10_000,
      });
      expect(await prometheus.value('sum(kafka_topic_partition_under_replicated_partition)')).toBe(rows.length);
      tools.stop();
    }
    expect(await prometheus.value('sum(kafka_server_replicamanager_isrshrinks_total)')).toBeGreaterThan(0);

    brokers.startBroker(victim);
    await brokers.waitUntilReady([victim]);

    const left = () => prometheus.query('{__name__=~"kafkalite_problem|ALERTS", kind=~"broker-down|under-replicated"}');
    await until(async () => (await left()).length === 0, { forMs: 30_000 });
    expect(await prometheus.value('kafka_brokers')).toBe(3);
    expect(await prometheus.value('sum(kafka_server_replicamanager_isrexpands_total)')).toBeGreaterThan(0);
  });

  test("the dashboard's tiles show no value if the brokers that are still running cannot know the value", async () => {
    await Promise.all([2, 3].map((id) => brokers.kill(id)));

    // The group `slow` may be behind by now.
    const known = async () => ({ ...(await readTiles()), 'Groups behind': undefined });
    await expect.poll(known).toEqual({ Health: 2, 'Brokers down': 2, Controller: 1 });

    await brokers.kill(1);

    await expect.poll(readTiles).toEqual({});
    expect(await prometheus.query(dashboardQueries.find(({ title }) => title === 'Problems')!.query)).toEqual([
      { metric: { level: 'unknown' }, value: 0 },
    ]);
  });
});
