import type { GoalPlan } from '#admin';
import { nameOf } from '#client';
import { formatBrokerIds, formatBytes, formatDuration, listFirst, pluralize } from '#text';
import { formatIds, formatTable } from '../common/table.ts';

/** Limit the lists, so that they fit on a screen. The output of `--json` lists more entries. */
const maxListedMoves = 10;
const maxListedTopics = 10;

/** Formats the load of each broker before and after a plan, the amount of work, and the change of the voters. */
export function formatPlan(plan: GoalPlan, { listsMoves }: { listsMoves: boolean }): string {
  const { brokers, moves, remainingMoves, votersBefore, votersAfter } = plan;
  const rows = brokers.map(({ brokerId, rack, before, after }) => [
    String(brokerId),
    rack ?? '-',
    formatChange(before.replicas, after.replicas),
    formatChange(before.leaders, after.leaders),
    formatChange(formatBytes(Number(before.bytes)), formatBytes(Number(after.bytes))),
  ]);
  const moveRows = moves.map((move) => [
    nameOf(move),
    formatChange(formatIds(move.from), formatIds(move.to)),
    formatBytes(Number(move.bytes)),
  ]);
  const voters = [votersBefore, votersAfter].map((ids) => formatIds(ids.toSorted((a, b) => a - b))) as [string, string];
  return [
    formatTable(['BROKER', 'RACK', 'REPLICAS', 'LEADERS', 'SIZE'], rows),
    listsMoves && remainingMoves > 0 ? `\n${formatMoves(['PARTITION', 'REPLICAS', 'TO COPY'], moveRows, remainingMoves)}` : '',
    `\n${formatWork(plan)}\n`,
    voters[0] === voters[1] ? '' : `Voters: ${formatChange(...voters)}\n`,
  ].join('');
}

/** Formats the first moves as a table, followed by the number of omitted moves. */
export function formatMoves(headers: readonly string[], rows: readonly (readonly string[])[], total = rows.length): string {
  const listed = rows.slice(0, maxListedMoves);
  return formatTable(headers, listed) + (total > listed.length ? `... and ${total - listed.length} more\n` : '');
}

/** Formats the remaining work: "12 partitions to move, 1.5 GiB to copy at up to 50.0 MiB/s per broker: about 31 s." */
export function formatWork(work: Pick<GoalPlan, 'remainingMoves' | 'remainingBytes' | 'remainingMs' | 'throttledRate'>): string {
  const { remainingMoves, remainingBytes, remainingMs, throttledRate } = work;
  if (remainingMoves === 0) return 'No partitions to move.';
  const moves = `${pluralize(remainingMoves, 'partition')} to move`;
  if (remainingBytes === 0n) return `${moves}, no records to copy.`;
  const rate = throttledRate > 0n ? ` at up to ${formatBytes(Number(throttledRate))}/s per broker` : '';
  const time = remainingMs >= 1000n ? `: about ${formatDuration(Math.round(Number(remainingMs) / 1000))}` : '';
  return `${moves}, ${formatBytes(Number(remainingBytes))} to copy${rate}${time}.`;
}

/** Names the topics that lose replicas. Undefined if there are none. */
export function describeFewerReplicas({ fewerReplicas }: GoalPlan): string | undefined {
  if (fewerReplicas.length === 0) return undefined;
  const changes = [...Map.groupBy(fewerReplicas, ({ from, to }) => `from ${from} to ${to}`)].map(([change, topics]) => {
    const names = topics.map(({ topic }) => topic);
    return `${change} for ${listFirst(names, maxListedTopics)}`;
  });
  return `Too few brokers stay, so the replication factor falls ${changes.join(', and ')}.`;
}

/**
 * Returns a warning if the plan reduces the number of voters to 1 or 2, because the cluster then needs every voter. Otherwise, returns
 * undefined.
 */
export function describeFewVoters({ votersBefore, votersAfter }: GoalPlan): string | undefined {
  if (votersAfter.length > 2 || votersAfter.length >= votersBefore.length) return undefined;
  return votersAfter.length === 1
    ? `Broker ${votersAfter[0]} will be the only voter. While it is down, the cluster has no controller.`
    : `Only ${formatBrokerIds(votersAfter)} will be voters. While either is down, the cluster has no controller.`;
}

export function formatChange(before: string | number, after: string | number): string {
  return before === after ? String(before) : `${before} -> ${after}`;
}
