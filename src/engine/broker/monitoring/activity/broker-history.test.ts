import { expect, test } from 'vitest';
import { TopicTraffic } from '#replication';
import { DurationHistogram } from '#util';
import { BrokerHistory, maxTopicsWithHistory } from './broker-history.ts';
import { maxSamples } from './series.ts';

const hourMs = 3_600_000;

function createHistory() {
  let now = 0;
  const traffic = new Map<string, TopicTraffic>();
  const produce = new DurationHistogram();
  const history = new BrokerHistory({ monotonic: () => now }, () => ({
    cpuSeconds: now / 4_000,
    memoryBytes: 1_000,
    connections: 2,
    produceLatencies: [...produce.counts],
    fetchLatencies: undefined,
    traffic,
  }));
  history.addSample();
  const write = (topic: string, records: number) => {
    const counters = traffic.get(topic) ?? new TopicTraffic();
    traffic.set(topic, counters);
    counters.messagesIn += records;
    counters.bytesIn += records * 100;
  };
  const advance = (ms: number) => (now += ms);
  const sample = () => {
    advance(10_000);
    history.addSample();
  };
  return { history, traffic, produce, write, advance, sample };
}

test('each sample has the rates and latencies of its own interval', () => {
  const { history, produce, write, sample } = createHistory();
  write('orders', 50);
  for (let count = 0; count < 100; count++) produce.observe(count < 90 ? 0.9 : 90);
  sample();
  sample();

  const { startAgesMs, values, topics } = history.describe(hourMs);

  expect(startAgesMs).toEqual([20_000, 10_000]);
  expect(values).toMatchObject({ recordsIn: [5, 0], bytesIn: [500, 0], cpu: [0.25, 0.25], connections: [2, 2], fetchP99Ms: [null, null] });
  expect([values.produceP50Ms, values.produceP99Ms]).toEqual([
    [expect.closeTo(0.9, 1), null],
    [98, null],
  ]);
  expect(topics).toEqual([{ topic: 'orders', recordsIn: 2.5, bytesIn: 250, bytesOut: 0 }]);
});

test('a report includes the time since the last sample, and does not change the next sample', () => {
  const { history, write, advance } = createHistory();
  write('orders', 20);
  advance(2_000);

  expect(history.describe(hourMs)).toMatchObject({ startAgesMs: [2_000], values: { recordsIn: [10] }, topics: [{ recordsIn: 10 }] });

  advance(8_000);
  history.addSample();
  expect(history.describe(hourMs).values.recordsIn).toEqual([2]);
});

test('a topic that is deleted or created again causes no negative rate', () => {
  const { history, traffic, write, sample } = createHistory();
  write('orders', 1_000);
  write('bills', 1_000);
  sample();
  traffic.clear();
  write('orders', 10);
  sample();

  expect(history.describe(hourMs).values.recordsIn).toEqual([200, 1]);
});

test('the history keeps an hour, and a report has only the requested period', () => {
  const { history, write, sample } = createHistory();
  for (let count = 0; count < maxSamples + 10; count++) {
    if (count === 100) write('orders', 3_600);
    sample();
  }

  expect(history.describe(2 * hourMs).startAgesMs).toHaveLength(maxSamples);
  expect(history.describe(hourMs).topics).toMatchObject([{ topic: 'orders', recordsIn: 1 }]);
  expect(history.describe(15_000)).toMatchObject({ startAgesMs: [20_000, 10_000], topics: [] });
});

test('only the busiest topics have a history, and internal topics have none', () => {
  const { history, write, sample } = createHistory();
  for (let index = 1; index <= 1_000; index++) write(`topic-${index}`, index);
  write('__consumer_offsets', 5_000);
  sample();
  write('new', 2_000);
  for (let index = 1; index <= 100; index++) write(`topic-${index}`, 1);
  sample();

  const { topics, values } = history.describe(hourMs);

  expect(topics.map(({ topic }) => topic)).toEqual([
    'new',
    ...Array.from({ length: maxTopicsWithHistory - 1 }, (_, index) => `topic-${1_000 - index}`),
  ]);
  expect(values.recordsIn).toEqual([50_050, 210]);
});

test("the broker's throughput omits internal topics", () => {
  const { history, write, sample } = createHistory();
  for (const topic of ['orders', '__consumer_offsets', '_schemas']) write(topic, 10);
  sample();

  expect(history.describe(hourMs).values).toMatchObject({ recordsIn: [1], bytesIn: [100] });
});
