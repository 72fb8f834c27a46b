import { setTimeout as pause } from 'node:timers/promises';
import {
  type BenchmarkedCluster,
  startApacheKafka,
  startApacheKafkaWithTls,
  startLiteBrokerWithTls,
  startLiteCluster,
} from '../benchmarked-clusters.ts';
import { measureEmbeddedCluster } from '../embedded-cluster.ts';
import {
  createApplicationTopic,
  deliveryRates,
  deliverySeconds,
  explainInvalidRun,
  runDelivery,
  runTransactions,
} from '../end-to-end/loads.ts';
import { type SecureBrokers, startSecureApacheKafka, startSecureLiteCluster } from '../end-to-end/secure-clusters.ts';
import { runLoad } from '../load/generator.ts';
import { BareServer, measureSyncedOverwrite } from '../load/limits.ts';
import { createLoadTopic, type LoadName, prepareLoad } from '../load/loads.ts';
import { flushPageCache } from '../page-cache.ts';
import { readProcessUsage } from '../usage.ts';
import { runJavaProducer } from './clients.ts';
import { measureFailover } from './failover.ts';
import type { CaseName, CaseResult, Metric, Results, Round, Sample, Subject, Warmup } from './results.ts';
import { type Row, rows, rowsWithFsync } from './rows.ts';
import { startStackAtRest } from './stack-at-rest.ts';
import { isRising, warmUp } from './warm-up.ts';
import { runScript, runUpInMemory } from './whole-programs.ts';

/** The cases that can run alone. Each gets three new brokers of both programs, so it needs no other case as its warm-up. */
export const separateCases = ['acks1', 'failover'] as const satisfies readonly CaseName[];
type SeparateCase = (typeof separateCases)[number];

export interface Plan {
  readonly rounds: number;
  /** Multiplies all durations, the numbers of records, and the number of partitions of the load `partitions`. */
  readonly scale: number;
  /** Skips all other cases. */
  readonly only?: SeparateCase | undefined;
  /** Ends the run before the next measurement. */
  readonly interrupt: AbortSignal;
  /** Called after each case. */
  report(name: CaseName, result: CaseResult | Error): void;
}

type Clusters<Cluster = BenchmarkedCluster> = Readonly<Record<'ours' | 'kafka', Cluster>>;
type Runner = (seconds: number) => Promise<Sample> | Sample;
type Runners = Partial<Record<Subject, Runner>>;

const runSeconds = 1.2;
const limitSeconds = 0.8;
/** A shorter run may get no response from a cold cluster. */
const minRunSeconds = 0.3;
/** The warm-up with fsync is short, because the same JVM has just run the load without it. */
const fsyncWarmupSeconds = 9;
const transactionSeconds = 3;
/** Three JVMs on two cores need about 100 s to reach their rate. */
const acks1Seconds = { warmup: 120, round: 3 };
/** For the cases in which each round starts a JVM or many clients. */
const maxSlowRounds = 3;
const atRestSeconds = { warmup: 120, round: 15 };
const javaRecords = 1_200_000;

/**
 * The loads for one broker, each with the warm-up of Apache Kafka in seconds. The first load also warms up code that all loads
 * share. The loads that write much data are last, so that the others do not depend on that data.
 */
const oneBrokerLoads = { small: 40, single: 9, tls: 24, commit: 18, lz4: 12, large: 9, backlog: 9 } as const;

/** The loads whose requests a broker writes to disk. */
const durableLoads: readonly LoadName[] = ['small', 'single', 'commit', 'large'];

/** Measures the cases of a plan. A failed case does not end the run, and an interrupt returns the finished cases. */
export async function measureAll(plan: Plan): Promise<Pick<Results, 'cases' | 'failures'>> {
  const cases: Results['cases'] = {};
  const failures: string[] = [];
  const fail = (name: string, error: Error) => failures.push(`${name}: ${error.message.split('\n')[0]}`);
  const measure = async (name: CaseName, work: () => Promise<CaseResult>) => {
    if (plan.interrupt.aborted) return;
    const result = await work().catch((error: Error) => error);
    if (result instanceof Error) fail(name, result);
    else cases[name] = result;
    plan.report(name, result);
  };
  // An error outside the cases, such as a broker that has crashed, must not discard the results so far.
  const measureGroup = async (name: string, work: (cleanup: AsyncDisposableStack) => Promise<void>) => {
    try {
      plan.interrupt.throwIfAborted();
      await using cleanup = new AsyncDisposableStack();
      await work(cleanup);
    } catch (error) {
      console.error(error);
      fail(name, error as Error);
    }
  };
  const stop = (cluster: BenchmarkedCluster) => cluster.stop();
  const slowPlan = { ...plan, rounds: Math.min(plan.rounds, maxSlowRounds) };
  const onThreeBrokers: Record<SeparateCase, (clusters: Clusters) => Promise<CaseResult>> = {
    acks1: (clusters) => measureAcks1(clusters, plan),
    failover: ({ ours, kafka }) => alternate({ ours: () => measureFailover(ours), kafka: () => measureFailover(kafka) }, slowPlan),
  };
  const measureSeparately = (name: SeparateCase) =>
    measureGroup(name, async (cleanup) => {
      const clusters = { ours: cleanup.adopt(await startLiteCluster(3), stop), kafka: cleanup.adopt(await startApacheKafka(3), stop) };
      await measure(name, () => onThreeBrokers[name](clusters));
    });
  if (plan.only !== undefined) {
    await measureSeparately(plan.only);
    return { cases, failures };
  }

  const starts = { ours: () => measureStart(startLiteCluster, plan), kafka: () => measureStart(startApacheKafka, plan) };
  await measure('embedded', () => alternate({ ours: () => measureEmbeddedCluster(3) }, plan));
  await measure('embeddedScript', () => measurePrograms({ ours: () => runScript(1), script: () => runScript(0) }, plan));
  await measure('upInMemory', () => measurePrograms({ ours: runUpInMemory, script: () => runScript(3) }, plan));
  await measure('start', () => alternate(starts, slowPlan));
  await measureGroup('one broker at rest', async (cleanup) => {
    const clusters = { ours: cleanup.adopt(await startLiteCluster(1), stop), kafka: cleanup.adopt(await startApacheKafka(1), stop) };
    await measure('atRest', () => measureAtRest(clusters, plan));
  });
  // These brokers run first, because the deletion of the others' data would disturb the latencies.
  await measureGroup('three secure brokers', async (cleanup) => {
    const clusters = { ours: await startSecureLiteCluster(cleanup), kafka: await startSecureApacheKafka(cleanup) };
    for (const cluster of Object.values(clusters)) await createApplicationTopic(cluster);
    await measure('busyDelivery', () => measureDelivery(clusters, deliveryRates.busyDelivery, 120, plan));
    await measure('lightDelivery', () => measureDelivery(clusters, deliveryRates.lightDelivery, 0, plan));
    await measure('transactions', () => measureTransactions(clusters, 27, slowPlan));
  });
  await measureGroup('one broker', async (cleanup) => {
    const clusters = {
      ours: cleanup.adopt(await startLiteBrokerWithTls(), stop),
      kafka: cleanup.adopt(await startApacheKafkaWithTls(), stop),
    };
    for (const [load, warmupSeconds] of Object.entries(oneBrokerLoads) as [LoadName, number][])
      await measure(load, () => measureLoad(clusters, load, warmupSeconds, plan));
    await measure('java', () => measureJavaProducer(clusters, slowPlan));
    // This case is last, so that the others run on brokers with few partitions.
    await measure('partitions', () => measureLoad(clusters, 'partitions', 12, plan));
  });
  for (const name of separateCases) await measureSeparately(name);
  return { cases, failures };
}

/** Measures the subjects in turn, once per round. */
async function alternate(runners: Runners, { rounds: count, scale, interrupt }: Plan): Promise<CaseResult> {
  const rounds: Round[] = [];
  while (rounds.length < count) {
    const round: Round = {};
    for (const [subject, run] of Object.entries(runners) as [Subject, Runner][]) {
      interrupt.throwIfAborted();
      await flushPageCache();
      const seconds = subject === 'bare' || subject === 'disk' ? limitSeconds : runSeconds;
      round[subject] = await run(Math.max(minRunSeconds, seconds * scale));
    }
    rounds.push(round);
  }
  return { rounds };
}

async function measureLoad({ ours, kafka }: Clusters, load: LoadName, warmupSeconds: number, plan: Plan): Promise<CaseResult> {
  const prepare = async (cluster: BenchmarkedCluster, configs = {}) => {
    const sessions = await prepareLoad(load, cluster.bootstrap, { configs, scale: plan.scale }, cluster.tls);
    return (seconds: number) => runLoad(sessions, cluster.pids, seconds);
  };
  const isDurable = durableLoads.includes(load);
  const limit = isDurable ? 'floor' : 'bare';
  const bare = await BareServer.start({ isDurable });
  try {
    const [runOurs, runKafka] = [await prepare(ours), await prepare(kafka)];
    const runners: Runners = { ours: runOurs, kafka: runKafka };
    if (Object.values<Row>(rows).some((row) => row.name === load && row.limit !== undefined))
      runners[limit] = await bare.imitate(await prepareLoad(load, ours.bootstrap, { scale: plan.scale }));
    if (load === 'single') runners.withoutFsync = await prepare(ours, { 'flush.mode': 'os' });
    if (rowsWithFsync.some(({ name }) => name === load)) runners.kafkaWithFsync = await prepare(kafka, { 'flush.messages': '1' });
    if (load === 'single') runners.disk = measureSyncedOverwrite;

    const kafkaWarmup = await warmUp(warmupSeconds * plan.scale, async (seconds) => (await runKafka(seconds)).rate);
    await flushPageCache();
    const { kafkaWithFsync } = runners;
    const kafkaWithFsyncWarmup =
      kafkaWithFsync && (await warmUp(fsyncWarmupSeconds * plan.scale, async (seconds) => (await kafkaWithFsync(seconds)).rate!));
    await runOurs(Math.max(3, warmupSeconds / 3) * plan.scale);
    for (const run of [runners.withoutFsync, runners[limit]]) await run?.(2 * plan.scale);
    return { ...(await alternate(runners, plan)), kafkaWarmup, kafkaWithFsyncWarmup };
  } finally {
    bare.stop();
  }
}

async function measureAcks1({ ours, kafka }: Clusters, plan: Plan): Promise<CaseResult> {
  const roundSeconds = Math.max(minRunSeconds, acks1Seconds.round * plan.scale);
  const warmupSeconds = acks1Seconds.warmup * plan.scale;
  const prepare = async (cluster: BenchmarkedCluster, configs = {}) => {
    const sessions = await prepareLoad('acks1', cluster.bootstrap, { replicationFactor: 3, configs });
    return (seconds = roundSeconds) => runLoad(sessions, cluster.pids, seconds);
  };
  const [runOurs, runKafka, runWithoutFsync] = [await prepare(ours), await prepare(kafka), await prepare(ours, { 'flush.mode': 'os' })];

  const kafkaWarmup = await warmUp(warmupSeconds, async (seconds) => (await runKafka(seconds)).rate);
  await flushPageCache();
  for (const run of [runOurs, runWithoutFsync]) await run(warmupSeconds / 10);
  const runners: Runners = { ours: () => runOurs(), kafka: () => runKafka(), withoutFsync: () => runWithoutFsync() };
  return { ...(await alternate(runners, plan)), kafkaWarmup };
}

async function measureDelivery(
  { ours, kafka }: Clusters<SecureBrokers>,
  rate: number,
  warmupSeconds: number,
  plan: Plan,
): Promise<CaseResult> {
  const run = async (cluster: SecureBrokers): Promise<Sample> => {
    const result = await runDelivery(cluster, rate, deliverySeconds * plan.scale);
    // A smoke test is too short for retention, and its brokers are cold.
    const problem = plan.scale < 1 ? undefined : explainInvalidRun(result, rate);
    if (problem !== undefined) throw new Error(`${cluster.name} ${problem}`);
    return { rate: result.rate, p50Ms: result.p50Ms, p99Ms: result.p99Ms, p999Ms: result.p999Ms };
  };
  if (warmupSeconds > 0) {
    // Our brokers also run first, so that their logs are as old as Kafka's in the first round.
    await runDelivery(ours, rate, (warmupSeconds / 10) * plan.scale);
    await runDelivery(kafka, rate / 2, (warmupSeconds / 3) * plan.scale);
    await runDelivery(kafka, rate, ((2 * warmupSeconds) / 3) * plan.scale);
    await runDelivery(ours, rate, (warmupSeconds / 10) * plan.scale);
  }
  const { rounds } = await alternate({ ours: () => run(ours), kafka: () => run(kafka) }, plan);
  return { rounds, kafkaWarmup: judgeWarmup(rounds, 'p50Ms', warmupSeconds * plan.scale, plan.scale) };
}

async function measureTransactions({ ours, kafka }: Clusters<SecureBrokers>, warmupSeconds: number, plan: Plan): Promise<CaseResult> {
  const run = (cluster: SecureBrokers) => runTransactions(cluster, Math.max(minRunSeconds, transactionSeconds * plan.scale));
  const kafkaWarmup = await warmUp(warmupSeconds * plan.scale, async (seconds) => (await runTransactions(kafka, seconds)).rate);
  await runTransactions(ours, (warmupSeconds / 3) * plan.scale);
  return { ...(await alternate({ ours: () => run(ours), kafka: () => run(kafka) }, plan)), kafkaWarmup };
}

/** Has no warm-up of the brokers, because the generator's loads have run before. */
async function measureJavaProducer({ ours, kafka }: Clusters, plan: Plan): Promise<CaseResult> {
  const [ourTopic, kafkaTopic] = [await createLoadTopic(ours.bootstrap), await createLoadTopic(kafka.bootstrap)];
  const records = Math.round(javaRecords * plan.scale);
  const runners: Runners = {
    ours: () => runJavaProducer(ours, ourTopic, records),
    kafka: () => runJavaProducer(kafka, kafkaTopic, records),
  };
  await alternate(runners, { ...plan, rounds: 1 }); // This round warms up the client, and the code for its API versions.
  return alternate(runners, plan);
}

/** The programs are short, so they get more rounds. */
async function measurePrograms(runners: Runners, plan: Plan): Promise<CaseResult> {
  await alternate(runners, { ...plan, rounds: 1 }); // This round saves the compiled code.
  return alternate(runners, { ...plan, rounds: 3 * plan.rounds });
}

/** Measures both brokers at the same time, because the load leaves most of the cores free. */
async function measureAtRest(clusters: Clusters, { rounds: count, scale, interrupt }: Plan): Promise<CaseResult> {
  await using cleanup = new AsyncDisposableStack();
  const [measureOurs, measureKafka] = [await startStackAtRest(clusters.ours, cleanup), await startStackAtRest(clusters.kafka, cleanup)];
  const [warmupSeconds, roundSeconds] = [atRestSeconds.warmup * scale, Math.max(3, atRestSeconds.round * scale)];
  await pause(warmupSeconds * 1000, undefined, { signal: interrupt });
  const rounds: Round[] = [];
  while (rounds.length < count) {
    interrupt.throwIfAborted();
    const [ours, kafka] = await Promise.all([measureOurs(roundSeconds), measureKafka(roundSeconds)]);
    rounds.push({ ours, kafka });
  }
  return { rounds, kafkaWarmup: judgeWarmup(rounds, 'cpuPercent', warmupSeconds, scale) };
}

/** Judges a warm-up by the rounds after it, which show best whether Kafka is still getting faster. @param cost a metric where less is better */
function judgeWarmup(rounds: readonly Round[], cost: Metric, seconds: number, scale: number): Warmup {
  const speeds = rounds.map((round) => 1 / round.kafka![cost]!);
  return { seconds, isCapped: scale < 1 || isRising(speeds.slice(0, 3), speeds.slice(3)) };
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
