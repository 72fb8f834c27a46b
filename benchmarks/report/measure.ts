import { setTimeout as pause } from 'node:timers/promises';
import { type BenchmarkedCluster, startApacheKafka, startLiteCluster } from '../benchmarked-clusters.ts';
import { measureEmbeddedCluster } from '../embedded-cluster.ts';

import { runLoad } from '../load/generator.ts';
import { BareServer, measureSyncedAppends, measureSyncedOverwrite } from '../load/limits.ts';
import { createLoadTopic, type LoadName, prepareLoad } from '../load/loads.ts';
import { flushPageCache } from '../page-cache.ts';
import { readProcessUsage } from '../usage.ts';
import { runJavaProducer, runKafkaJs } from './clients.ts';
import { measureFailover } from './failover.ts';
import type { CaseName, CaseResult, Results, Round, Sample, Subject } from './results.ts';
import { rowsWithFsync } from './rows.ts';
import { warmUp } from './warm-up.ts';

export interface Plan {
  readonly rounds: number;
  /** Multiplies all durations and numbers of records. */
  readonly scale: number;
  /** Ends the run before the next measurement. */
  readonly interrupt: AbortSignal;
  /** Called after each case. */
  report(name: CaseName, result: CaseResult | Error): void;
}

type Clusters = Readonly<Record<'ours' | 'kafka', BenchmarkedCluster>>;
type Runner = (seconds: number) => Promise<Sample> | Sample;
type Runners = Partial<Record<Subject, Runner>>;

const runSeconds = 1.5;
const limitSeconds = 0.8;
/** A shorter run may get no response from a cold cluster. */
const minRunSeconds = 0.3;
const javaRecords = 1_200_000;

/**
 * The loads for one broker, each with the longest warm-up of Apache Kafka in seconds. The first load also warms up code that all loads
 * share. The loads that write much data are last, so that the others do not depend on that data.
 */
const oneBrokerLoads = { small: 40, idempotent: 8, single: 8, tail: 10, heartbeat: 8, commit: 12, large: 12, backlog: 8 } as const;

/** The loads whose requests a broker writes to disk. */
const durableLoads: readonly LoadName[] = ['small', 'idempotent', 'single', 'commit', 'large'];

/** Measures all cases. A failed case does not end the run. */
export async function measureAll(plan: Plan): Promise<Pick<Results, 'cases' | 'failures'>> {
  const cases: Results['cases'] = {};
  const failures: string[] = [];
  const measure = async (name: CaseName, work: () => Promise<CaseResult>) => {
    const result = await work().catch((error: Error) => error);
    plan.interrupt.throwIfAborted();
    if (result instanceof Error) failures.push(`${name}: ${result.message.split('\n')[0]}`);
    else cases[name] = result;
    plan.report(name, result);
  };
  // An error outside the cases, such as a broker that has crashed, must not discard the results so far.
  const measureWith = (brokers: number, work: (clusters: Clusters) => Promise<void>) =>
    withClusters(brokers, work).catch((error: Error) => {
      plan.interrupt.throwIfAborted();
      console.error(error);
      failures.push(`cluster of ${brokers}: ${error.message.split('\n')[0]}`);
    });

  const starts = { ours: () => measureStart(startLiteCluster, plan), kafka: () => measureStart(startApacheKafka, plan) };
  await measure('embedded', () => alternate({ ours: () => measureEmbeddedCluster(3) }, plan));
  await measure('start', () => alternate(starts, plan));
  await measureWith(1, async (clusters) => {
    for (const [load, maxWarmupSeconds] of Object.entries(oneBrokerLoads) as [LoadName, number][])
      await measure(load, () => measureLoad(clusters, load, maxWarmupSeconds, plan));
    await measure('kafkajs', () => measureClient(clusters, runKafkaJs, plan));
    const java = (cluster: BenchmarkedCluster, topic: string) => runJavaProducer(cluster, topic, Math.round(javaRecords * plan.scale));
    await measure('java', () => measureClient(clusters, java, plan));
  });
  await measureWith(3, async (clusters) => {
    await measure('replicatedSmall', () => measureLoad(clusters, 'small', 60, plan));
    await measure('replicatedLarge', () => measureLoad(clusters, 'large', 20, plan));
  });
  await measureWith(3, ({ ours, kafka }) =>
    measure('failover', () => alternate({ ours: () => measureFailover(ours), kafka: () => measureFailover(kafka) }, plan)),
  );
  return { cases, failures };
}

async function withClusters(brokers: number, work: (clusters: Clusters) => Promise<void>): Promise<void> {
  const ours = await startLiteCluster(brokers);
  try {
    const kafka = await startApacheKafka(brokers);
    await work({ ours, kafka }).finally(() => kafka.stop());
  } finally {
    await ours.stop();
  }
}

/** Measures the subjects in turn, once per round. */
async function alternate(runners: Runners, { rounds: count, scale, interrupt }: Plan): Promise<CaseResult> {
  const rounds: Round[] = [];
  while (rounds.length < count) {
    const round: Round = {};
    for (const [subject, run] of Object.entries(runners) as [Subject, Runner][]) {
      interrupt.throwIfAborted();
      await flushPageCache();
      const seconds = subject === 'bare' || subject === 'disk' || subject === 'kafkaWithFsync' ? limitSeconds : runSeconds;
      round[subject] = await run(Math.max(minRunSeconds, seconds * scale));
    }
    rounds.push(round);
  }
  return { rounds };
}

async function measureLoad({ ours, kafka }: Clusters, load: LoadName, maxWarmupSeconds: number, plan: Plan): Promise<CaseResult> {
  const replicationFactor = ours.pids.length;
  const prepare = async (cluster: BenchmarkedCluster, configs = {}) => {
    const sessions = await prepareLoad(load, cluster.bootstrap, { replicationFactor, configs });
    return (seconds: number) => runLoad(sessions, cluster.pids, seconds);
  };
  const isDurable = replicationFactor === 1 && durableLoads.includes(load);
  const limit = isDurable ? 'floor' : 'bare';
  const bare = await BareServer.start({ isDurable });
  try {
    const [runOurs, runKafka] = [await prepare(ours), await prepare(kafka)];
    const runners: Runners = { ours: runOurs, kafka: runKafka };
    // The bare server cannot wait for records.
    if (load !== 'tail') runners[limit] = await bare.imitate(await prepareLoad(load, ours.bootstrap, { replicationFactor }));
    if (load === 'single') runners.withoutFsync = await prepare(ours, { 'flush.mode': 'os' });
    if (replicationFactor === 1 && rowsWithFsync.some(({ name }) => name === load))
      runners.kafkaWithFsync = await prepare(kafka, { 'flush.messages': '1' });
    if (load === 'single' || load === 'large') runners.disk = load === 'single' ? measureSyncedOverwrite : measureSyncedAppends;

    const kafkaWarmup = await warmUp(maxWarmupSeconds * plan.scale, async (seconds) => {
      const { rate, cpuUs } = await runKafka(seconds);
      return load === 'tail' ? 1 / cpuUs : rate; // The tail has a fixed rate.
    });
    await flushPageCache();
    await runOurs(Math.max(3, maxWarmupSeconds / 3) * plan.scale);
    for (const run of [runners.withoutFsync, runners.kafkaWithFsync, runners[limit]]) await run?.(2 * plan.scale);
    return { ...(await alternate(runners, plan)), kafkaWarmup };
  } finally {
    bare.stop();
  }
}

/** Runs a real client. The generator's loads have warmed up the brokers. */
async function measureClient(
  { ours, kafka }: Clusters,
  run: (cluster: BenchmarkedCluster, topic: string, seconds: number) => Promise<Sample>,
  plan: Plan,
): Promise<CaseResult> {
  const [ourTopic, kafkaTopic] = [await createLoadTopic(ours.bootstrap), await createLoadTopic(kafka.bootstrap)];
  const runners: Runners = { ours: (seconds) => run(ours, ourTopic, seconds), kafka: (seconds) => run(kafka, kafkaTopic, seconds) };
  await alternate(runners, { ...plan, rounds: 1 }); // This round warms up the client, and the code for its API versions.
  return alternate(runners, plan);
}

async function measureStart(start: (brokers: number) => Promise<BenchmarkedCluster>, { scale }: Plan): Promise<Sample> {
  const cluster = await start(1);
  try {
    await pause(1000 * scale); // Background work of the start is not idle time.
    return { startMs: cluster.startMs, residentMb: readProcessUsage(cluster.pids).residentMb };
  } finally {
    await cluster.stop();
  }
}
