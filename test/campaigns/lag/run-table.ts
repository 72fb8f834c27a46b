import { setTimeout as pause } from 'node:timers/promises';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { type Cause, type ClientName, causesOf, type Situation } from './situations.ts';
import { Stage, type StagedGroup } from './stage.ts';

const minSamples = 10;
/** Only ends a run in which a cause never appears. */
const maxSettleSeconds = 330;
const failoverSeconds = 60;
/** The election, and the next sample of the new coordinator. */
const maxRecoverySeconds = 25;
/** Only ends a run in which a group never recovers from being cut off. */
const maxFailoverSeconds = 180;
const minRecoveredSamples = 5;
/**
 * The causes that are true of a group whose consumers are cut off. kafkajs looks for its coordinator only when it joins. So it dials a dead
 * one for about 35 s, in which it hardly reads and loses its session. Then it crashes, and joins again. It does the same with Apache Kafka.
 */
const causesOfCutOff: readonly Cause[] = ['no-members', 'slow-or-hung', 'no-commits', 'slow', 'catching-up', 'unknown'];

export interface TableOptions {
  readonly situations: readonly Situation[];
  readonly clients: readonly ClientName[];
  /** Uses three brokers instead of one, and kills one at the end. */
  readonly hasFailover: boolean;
  readonly sampleEveryMs: number;
  /** Gets each change of an answer. */
  readonly log: (line: string) => void;
}

interface Sample {
  /** Since the start of the phase. */
  readonly seconds: number;
  /** Whether a consumer reports that it is cut off from its killed coordinator, or was so lately that the answer may still show it. */
  readonly isCutOff: boolean;
  /** Undefined if the request has failed. */
  readonly causes: readonly { readonly cause: Cause; readonly evidence: string; readonly nextStep: string }[] | undefined;
}

/** The answers about one group, from `GET /v1/groups/NAME` and from the list of groups. */
interface Row extends StagedGroup {
  readonly page: Sample[];
  readonly list: Sample[];
}

/** Stages all situations at the same time, and judges each answer. @returns a line for each group, and the problems */
export async function runTable(options: TableOptions): Promise<{ table: string[]; problems: string[] }> {
  await using cluster = await BrokerProcesses.start(options.hasFailover ? 3 : 1, {
    args: ['--config=log.retention.check.interval.ms=5000'],
  });
  await using stage = new Stage(cluster);
  const groups = await stage.start(options.situations, options.clients);
  const api = createClient(cluster.url(1));
  const joined = await waitForConsumers(api, groups);
  options.log(`all consumers have joined after ${joined} s`);
  const hasSettled = (row: Row, count: number) => [row.page, row.list].every((samples) => fromFirstRight(row, samples).length >= count);
  const calm = await watch(api, groups, options, {
    isDone: (rows, seconds) => rows.every((row) => hasSettled(row, minSamples)) || seconds > maxSettleSeconds,
  });
  const problems = calm.flatMap((row) => judge(row, false));
  const table = calm.map((row) => `${row.group.padEnd(32)}${summarize(row).padEnd(60)}`);
  if (!options.hasFailover) return { table, problems };

  const byCoordinator = Map.groupBy((await api.listGroups({ limit: 1_000 })).groups, ({ coordinator }) => coordinator);
  const [victim, orphans] = [...byCoordinator].sort(([, a], [, b]) => b.length - a.length)[0]!;
  options.log(`killing broker ${victim}, the coordinator of ${orphans.map(({ group }) => group).join(', ')}`);
  await cluster.kill(victim);
  const survivor = createClient(cluster.url(cluster.ids.find((id) => id !== victim)!));
  const hasRecovered = (row: Row) => !mustRejoin(row) || hasSettled(row, minRecoveredSamples);
  const after = await watch(survivor, groups, options, {
    isDone: (rows, seconds) => seconds > (rows.every(hasRecovered) ? failoverSeconds : maxFailoverSeconds),
    isCutOff: ({ group }) => orphans.some((orphan) => orphan.group === group) && stage.secondsSinceCutOff(group) < maxRecoverySeconds,
  });
  return {
    table: table.map((line, index) => `${line} after the kill: ${summarize(after[index]!)}`),
    problems: [...problems, ...after.flatMap((row) => judge(row, true)).map((problem) => `after the kill, ${problem}`)],
  };
}

/** Until its process has started, a group really has no members. @returns the seconds that this took */
async function waitForConsumers(api: KafkaHttp, groups: readonly StagedGroup[]): Promise<number> {
  const missing = new Set(
    groups.filter(({ situation }) => situation.consumers !== 0 && !situation.causes.includes('stuck')).map(({ group }) => group),
  );
  for (let seconds = 0; seconds < 120; seconds++) {
    const listed = await api.listGroups({ limit: 1_000 }).catch(() => undefined);
    for (const { group, members } of listed?.groups ?? []) if (members) missing.delete(group);
    if (missing.size === 0) return seconds;
    await pause(1_000);
  }
  throw new Error(`no consumer has joined ${[...missing].join(', ')}`);
}

async function watch(
  api: KafkaHttp,
  groups: readonly StagedGroup[],
  { sampleEveryMs, log }: TableOptions,
  { isDone, isCutOff }: { isDone: (rows: readonly Row[], seconds: number) => boolean; isCutOff?: (group: StagedGroup) => boolean },
): Promise<Row[]> {
  const rows = groups.map((group): Row => ({ ...group, page: [], list: [] }));
  const start = performance.now();
  const seconds = () => Math.round((performance.now() - start) / 1000);
  const add = (row: Row, source: 'page' | 'list', causes: Sample['causes']) => {
    const [previous, sample] = [row[source].at(-1), { seconds: seconds(), isCutOff: isCutOff?.(row) ?? false, causes }];
    if (nameOf(sample) !== (previous ? nameOf(previous) : 'none'))
      log(`${sample.seconds} s, ${source} of ${row.group}: ${nameOf(sample)}. ${causes?.map(({ evidence }) => evidence).join(' ') ?? ''}`);
    row[source].push(sample);
  };
  // One request at a time, so that a busy machine gets fewer samples instead of timeouts.
  const samplePages = async () => {
    for (const row of rows) add(row, 'page', (await api.getGroup({ group: row.group }).catch(() => undefined))?.causes);
  };
  const sampleList = async () => {
    const listed = await api.listGroups({ lag: true, limit: 1_000 }).catch(() => undefined);
    for (const row of rows) add(row, 'list', listed?.groups.find(({ group }) => group === row.group)?.causes);
  };
  while (!isDone(rows, seconds())) await Promise.all([sampleList().then(samplePages), pause(sampleEveryMs)]);
  return rows;
}

/**
 * No answer may be wrong. From the first right answer on, nine of ten must be right. A group that was cut off must join and get a right answer
 * again, and is counted from there.
 */
function judge(row: Row, isFailover: boolean): string[] {
  const { situation, client, group } = row;
  const accepted = [
    ...causesOf(situation, client),
    ...(situation.alsoTrue ?? []),
    // This answer is not wrong for a group that is behind, but it does not count as right either.
    ...(situation.causes.length > 0 ? ['unknown'] : []),
  ];
  return (['page', 'list'] as const).flatMap((source) => {
    const samples = row[source].filter(({ seconds, causes }) => !isFailover || causes !== undefined || seconds > maxRecoverySeconds);
    const settled = fromFirstRight(row, samples);
    const cutOff = mustRejoin(row) ? samples.find(({ isCutOff }) => isCutOff) : undefined;
    const wrong = samples.flatMap((sample) => {
      const isDisrupted = cutOff !== undefined && sample.seconds >= cutOff.seconds;
      const passing = isDisrupted ? causesOfCutOff : isFailover ? [] : (situation.atFirst ?? []);
      // The speed is measured between commits. So it includes the time without a coordinator, until the next long batch has ended.
      const lasting = [...(isDisrupted && situation.hasLongBatches ? ['slow'] : []), ...(sample.isCutOff ? ['no-members'] : [])];
      const allowed = [...accepted, ...(settled.includes(sample) ? [] : passing), ...lasting];
      return (sample.causes ?? [])
        .filter(({ cause, nextStep }) => !allowed.includes(cause) || (cause !== 'stuck' && /to skip/i.test(nextStep)))
        .map(({ cause, evidence }) => `says ${cause} after ${sample.seconds} s: ${evidence}`);
    });
    const right = settled.filter((sample) => isRight(row, sample)).length;
    const isLate =
      isFailover && cutOff === undefined
        ? (settled[0]?.seconds ?? Number.POSITIVE_INFINITY) > maxRecoverySeconds
        : settled.length < (isFailover ? minRecoveredSamples : minSamples);
    const minRight = cutOff !== undefined && situation.hasLongBatches ? 1 : Math.floor(0.9 * settled.length);
    return [
      ...wrong.slice(0, 1),
      ...(isLate ? ['is not right in time'] : []),
      ...(right < minRight ? [`is right in only ${right} of ${settled.length} samples`] : []),
    ].map((problem) => `the ${source} of ${group} ${problem}`);
  });
}

/** A consumer that hangs never joins again. */
function mustRejoin({ situation, page, list }: Row): boolean {
  return situation.fault?.[0] !== 'hang' && [...page, ...list].some(({ isCutOff }) => isCutOff);
}

function isRight({ situation, client }: StagedGroup, { causes, isCutOff }: Sample): boolean {
  // If the leader has died too, no connection shows that a hung consumer still runs. Without members and commits, a group has no lag.
  if (isCutOff && (situation.isNew ? causes?.length === 0 : causes?.some(({ cause }) => cause === 'no-members'))) return true;
  const expected = causesOf(situation, client);
  return expected.length === 0 ? causes?.length === 0 : (causes ?? []).some(({ cause }) => expected.includes(cause));
}

function fromFirstRight(row: Row, samples: readonly Sample[]): Sample[] {
  const lastCutOff = mustRejoin(row) ? samples.findLastIndex(({ isCutOff }) => isCutOff) : -1;
  const first = samples.findIndex((sample, index) => index > lastCutOff && isRight(row, sample));
  return first < 0 ? [] : samples.slice(first);
}

function summarize(row: Row): string {
  const settled = fromFirstRight(row, row.page);
  const counts = Array.from(Map.groupBy(settled, nameOf), ([name, { length }]) => `${length} ${name}`);
  const summary = settled.length === 0 ? 'never right' : `from ${settled[0]!.seconds} s: ${counts.join(', ')}`;
  return row.page.some(({ isCutOff }) => isCutOff) ? `cut off, ${summary}` : summary;
}

function nameOf({ causes }: Sample): string {
  return causes === undefined ? 'error' : causes.map(({ cause }) => cause).join('+') || 'none';
}
