import Type from 'typebox';
import { type HistoryReport, type Measurement, measurements, type TopicRates } from '#protocol/extensions/broker-report.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { nullable } from '../route/schemas.ts';
import { readAllReports } from './activity-routes.ts';

const stepMs = 10_000;
const maxSeconds = 3_600;
const maxTopics = 20;

const values = (description: string) => Type.Array(nullable(Type.Number()), { description });

const BrokerHistory = Type.Object(
  {
    broker: Type.Integer(),
    recordsIn: values('Records written per second, without internal topics'),
    bytesIn: values('Bytes written per second, without internal topics'),
    bytesOut: values('Bytes sent to consumers per second, without internal topics'),
    produceP50Ms: values('Median latency of the Produce requests on Kafka connections'),
    produceP99Ms: values('p99 latency of the same requests'),
    fetchP50Ms: values('Median latency of the Fetch requests of consumers, including their wait for new records'),
    fetchP99Ms: values('p99 latency of the same requests'),
    cpu: values('CPU cores that the process uses'),
    memoryBytes: values('Resident memory of the process'),
    connections: values('Kafka and HTTP connections'),
  },
  { title: 'BrokerHistory' },
);

const TopicThroughput = Type.Object(
  { topic: Type.String(), recordsIn: Type.Number(), bytesIn: Type.Number(), bytesOut: Type.Number() },
  { title: 'TopicThroughput' },
);

export const historyRoute: Route = jsonRoute({
  id: 'getHistory',
  method: 'GET',
  path: '/v1/history',
  tag: 'Cluster',
  summary: 'Read the throughput, latency and resource use of the last hour, and list the busiest topics',
  description: 'Each broker keeps its history in memory, so a restart deletes it. Not available in a gateway.',
  query: Type.Object({
    seconds: Type.Optional(Type.Integer({ minimum: 10, maximum: maxSeconds, default: maxSeconds, description: 'Length of the period' })),
  }),
  response: Type.Object({
    timestamps: Type.Array(Type.Number(), { description: 'Milliseconds since 1970, oldest first: every 10 s, and now' }),
    brokers: Type.Array(BrokerHistory, {
      description: 'Each list has one value per timestamp. It is `null` before the start of the broker, and for a latency without requests',
    }),
    topics: Type.Array(TopicThroughput, {
      description: `Up to ${maxTopics} topics with the most bytes, busiest first. The numbers are averages per second over the period`,
    }),
    unreachable: Type.Array(Type.Integer(), { description: 'Brokers that did not respond' }),
  }),
  async handle({ query: { seconds = maxSeconds } }, context) {
    const { clock, cluster, caller } = context;
    const now = clock.now();
    const { results, unreachable } = await readAllReports(context, 'history', () => ({ periodMs: seconds * 1000 }));
    const topics = sumTopics(results.flatMap(({ result }) => result.topics)).filter(
      ({ topic }) => cluster.metadata.topics.byName(topic) !== undefined && caller.mayAsFilter('describe', { topic }),
    );
    return { ...alignHistories(results, now, seconds * 1000), topics: topics.slice(0, maxTopics), unreachable };
  },
});

/**
 * Aligns the samples of all brokers to the same timestamps. Reports contain ages instead of times, so clock skew between brokers does not
 * matter.
 */
export function alignHistories(reports: readonly { broker: number; result: HistoryReport }[], now: number, periodMs: number) {
  const start = now - Math.min(periodMs, Math.max(0, ...reports.map(({ result }) => result.startAgesMs[0] ?? 0)));
  const timestamps: number[] = [];
  for (let time = Math.ceil(start / stepMs) * stepMs; time < now; time += stepMs) timestamps.push(time);
  timestamps.push(now);
  const brokers = reports.map(({ broker, result: { startAgesMs, values } }) => {
    let sample = -1;
    const samples = timestamps.map((time) => {
      while (sample + 1 < startAgesMs.length && now - startAgesMs[sample + 1]! <= time) sample++;
      return sample;
    });
    const aligned = measurements.map((name) => [name, samples.map((index) => values[name][index] ?? null)]);
    return { broker, ...(Object.fromEntries(aligned) as Record<Measurement, (number | null)[]>) };
  });
  return { timestamps, brokers };
}

/** Adds up the rates of each topic on all brokers. The busiest topic comes first. */
function sumTopics(rates: readonly TopicRates[]): TopicRates[] {
  const sums = [...Map.groupBy(rates, ({ topic }) => topic)].map(([topic, parts]) => {
    const sum = (name: Exclude<keyof TopicRates, 'topic'>) => Number(parts.reduce((total, part) => total + part[name], 0).toPrecision(4));
    return { topic, recordsIn: sum('recordsIn'), bytesIn: sum('bytesIn'), bytesOut: sum('bytesOut') };
  });
  return sums.sort((a, b) => b.bytesIn + b.bytesOut - a.bytesIn - a.bytesOut);
}
