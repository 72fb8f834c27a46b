/** Formats the recovery plan of an offline partition as text. Offset ranges include both ends. */

import {
  type DamagePlan,
  type Election,
  type Evidence,
  isLive,
  type Loss,
  type LostTail,
  lastEpochOf,
  type OfflinePartition,
  type Plan,
  type Replica,
} from '#admin/recover/index.ts';
import { nameOf } from '#client';
import type { OffsetRange } from '#storage';
import { escapeControlCharacters } from '#util';
import { formatTable } from '../common/table.ts';

const conditions: Readonly<Record<Replica['state'], string>> = {
  down: 'is down',
  unavailable: 'is unavailable',
  corrupt: 'has a corrupt log',
  replaced: 'has started without its data directory',
  intact: 'is not ready to lead',
};

const remedies: Readonly<Record<Replica['state'], (broker: number) => string>> = {
  down: (broker) => `start broker ${broker} with its data directory`,
  unavailable: (broker) => `fix the problem of broker ${broker}`,
  corrupt: (broker) => `stop broker ${broker}, restore the damaged files of the partition, and start the broker`,
  replaced: (broker) => `restart broker ${broker} with its old data directory`,
  intact: (broker) => `wait until broker ${broker} is elected`,
};

/** Says why the controller elects no leader. */
export function explainOutage({ replicas, eligible }: OfflinePartition): string {
  if (eligible.length === 0) return 'no replica is known to have all committed records';
  return replicas
    .filter(({ broker }) => eligible.includes(broker))
    .map(({ broker, state }) => `broker ${broker} had all committed records, but ${conditions[state]}`)
    .join('; ');
}

/** Lists the actions that bring the partition back online with all committed records. Any single action is enough. */
export function listSafeActions({ replicas, eligible }: OfflinePartition): string[] {
  return replicas.filter(({ broker }) => eligible.includes(broker)).map(({ broker, state }) => remedies[state](broker));
}

export function planAsText(plan: Plan): string {
  const { partition, election } = plan;
  const safeActions = listSafeActions(partition);
  const lines = [
    ...partition.replicas.flatMap(({ broker, problem }) => (problem === null ? [] : `Broker ${broker}: ${problem}`)),
    safeActions.length > 0
      ? `Without loss: ${safeActions.join('; or ')}.`
      : 'No action is known to lose nothing. First start all brokers that can return.',
    ...(election === undefined ? [explainNoElection(plan)] : explainElection(election)),
  ];
  const headers = ['BROKER', 'STATE', 'LOG START', 'LOG END', 'HIGH WATERMARK', 'LAST EPOCH', 'LOST IF ELECTED'];
  const rows = partition.replicas.map((replica) => replicaRow(replica, plan));
  const table = formatTable(headers, rows, '  ');
  return `${nameOf(partition)} has no leader: ${explainOutage(partition)}.\n${table}${lines.map((line) => `  ${escapeControlCharacters(line)}\n`).join('')}`;
}

export function damageAsText({ partition, leader, damagedRanges, downBrokers, obstacles, canGiveUp }: DamagePlan): string {
  const lines = downBrokers.map((broker) => `Possibly without loss: ${remedies.down(broker)}.`);
  for (const range of canGiveUp ? damagedRanges : []) {
    lines.push(explainDamage(range));
    if (range.undecidedOffset < range.startOffset)
      lines.push(
        `Warning: transactions that may have ended there are aborted, even committed ones. read_committed consumers lose their records in ${formatOffsets({ startOffset: range.undecidedOffset, endOffset: range.startOffset })}.`,
      );
  }
  const title = `${nameOf(partition)} is damaged on its leader, broker ${leader}: ${escapeControlCharacters(obstacles.join('; '))}.`;
  return `${title}\n${lines.map((line) => `  ${line}\n`).join('')}`;
}

function explainDamage(range: OffsetRange): string {
  return `Lost: ${formatOffsets(range)} (damaged). Consumers skip to offset ${range.endOffset}.`;
}

function replicaRow(replica: Replica, { candidates }: Plan): string[] {
  if (!isLive(replica)) return [String(replica.broker), replica.state, '?', '?', '?', '?', ''];
  const { broker, state, logStartOffset, logEndOffset, highWatermark } = replica;
  const { loss } = candidates.find((candidate) => candidate.replica === replica)!;
  const epoch = lastEpochOf(replica);
  const shown = state === 'intact' && replica.damagedRanges.length > 0 ? 'damaged' : state;
  return [broker, shown, logStartOffset, logEndOffset, highWatermark, epoch < 0 ? '-' : epoch, summarize(loss)].map(String);
}

function summarize({ damagedRanges, tail }: Loss): string {
  const ranges = damagedRanges.length > 3 ? [`${damagedRanges.length} ranges`] : damagedRanges.map(formatRange);
  if (tail !== null) ranges.push(tail.isEndExact ? formatRange({ ...tail.evidence!, ...tail }) : `from ${tail.startOffset} on`);
  return ranges.join(', ') || 'nothing';
}

function explainNoElection({ candidates }: Plan): string {
  return candidates.length > 0
    ? 'No election: the broker of --elect has no live replica of this partition.'
    : 'No election: no replica is live. If their disks are gone, start one of these brokers with a new data directory first. Keep the old one if it still exists.';
}

function explainElection({ replica, loss: { damagedRanges, tail, unconfirmed } }: Election): string[] {
  const { broker, state, openTransactionOffset } = replica;
  const lines = [`Election: broker ${broker}${state === 'corrupt' ? ', after setting the unusable bytes of its log aside' : ''}.`];
  for (const range of damagedRanges) lines.push(explainDamage(range));
  if (tail !== null) lines.push(`Lost: ${explainTail(tail)} New records start at offset ${replica.logEndOffset}.`);
  if (damagedRanges.length === 0 && tail === null && unconfirmed === null) return [...lines, 'Lost: nothing.'];
  if (unconfirmed !== null)
    lines.push(`Possibly lost: ${formatOffsets(unconfirmed)}. Broker ${broker} has records there, but a later leader may have had others.`);
  if (openTransactionOffset >= 0n)
    lines.push(
      `Warning: the commit or abort of transactions from offset ${openTransactionOffset} on may be lost. See docs/operating/lost-disks.md.`,
    );
  return lines;
}

function explainTail({ startOffset, evidence, isEndExact }: LostTail): string {
  if (evidence === null) return `all offsets from ${startOffset} on, if there were any. No live replica or group shows that there were.`;
  if (isEndExact) return `${formatOffsets({ startOffset, endOffset: evidence.endOffset })}, because ${explainEvidence(evidence)}.`;
  return `all offsets from ${startOffset} on; at least up to ${evidence.endOffset - 1n}, because ${explainEvidence(evidence)}.`;
}

function explainEvidence(evidence: Evidence): string {
  const { endOffset } = evidence;
  switch (evidence.source) {
    case 'log':
      return `the log of broker ${evidence.broker} ends at ${endOffset}`;
    case 'former log':
      return `the log of broker ${evidence.broker} had reached ${endOffset} before it was damaged`;
    case 'high watermark':
      return `the high watermark of broker ${evidence.broker} is ${endOffset}`;
    case 'group':
      return `group ${evidence.group} has committed offset ${endOffset}`;
  }
}

function formatOffsets(range: OffsetRange): string {
  return `${range.endOffset - range.startOffset === 1n ? 'offset' : 'offsets'} ${formatRange(range)}`;
}

function formatRange({ startOffset, endOffset }: OffsetRange): string {
  return endOffset - startOffset === 1n ? String(startOffset) : `${startOffset} to ${endOffset - 1n}`;
}
