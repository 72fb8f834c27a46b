import {
  type Cluster,
  type DescribedGroup,
  type Diagnosis,
  diagnoseGroup,
  exactJson,
  type GroupOffset,
  type GroupOverview,
  type LagCause,
  overviewAsJson,
  stripLeadingSlash,
  type TopicPartition,
} from '#client';
import { pluralize } from '#text';
import { escapeControlCharacters } from '#util';
import type { AdminFlags } from '../common/admin-flags.ts';
import { formatTable } from '../common/table.ts';
import { forEachGroup, withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { nameTypedCommand } from '../own-command.ts';
import { print } from '../print.ts';
import { nextStepOf } from './lag-causes.ts';

export interface GroupDescribeFlags extends AdminFlags {
  members?: boolean;
  state?: boolean;
}

/**
 * `group describe`: shows the committed offset, the lag and the assigned member of each partition. Also explains why the group is behind.
 */
export async function groupDescribe(names: readonly string[], flags: GroupDescribeFlags): Promise<ExitCode> {
  const describe = async (cluster: Cluster) => {
    const overviews: (GroupOverview & Diagnosis)[] = [];
    try {
      await forEachGroup(cluster, names, async (groupId) => {
        overviews.push(await diagnoseGroup(cluster, groupId));
      });
    } finally {
      print(flags.json ? `${exactJson(overviews.map(overviewAsJson))}\n` : overviews.map((each) => overviewAsText(each, flags)).join('\n'));
    }
  };
  await withCluster(flags, describe, { usesPrivateApis: true });
  return exitCodes.ok;
}

/** Formats a group for people: a heading, and a table of its offsets or members. */
export function overviewAsText(
  { group, offsets, causes = [] }: GroupOverview & Partial<Diagnosis>,
  { members, state }: Pick<GroupDescribeFlags, 'members' | 'state'>,
): string {
  const parts = [formatGroupHeading(group)];
  if (members) parts.push(membersAsText(group));
  if (!members && !state) parts.push(offsetsAsText(offsets), ...causes.map((cause) => causeAsText(group.groupId, cause)));
  return parts.join('');
}

function causeAsText(groupId: string, cause: LagCause): string {
  const lines = [`${cause.title}: ${cause.evidence}`, `Next step: ${nameTypedCommand(nextStepOf(groupId, cause))}`];
  return `\n${lines.map((line) => `  ${escapeControlCharacters(line)}\n`).join('')}`;
}

function formatGroupHeading({ groupId, type, state, members, coordinator, assignor }: DescribedGroup): string {
  const assignorText = assignor === '' ? '' : `, assignor ${assignor}`;
  return `${escapeControlCharacters(groupId)}: ${type} group, ${state}, ${pluralize(members.length, 'member')}, coordinator ${coordinator}${assignorText}\n`;
}

/**
 * Formats a table with one row per partition. A dash means that the partition has no committed offset or no member. A question mark means
 * that the value is unknown.
 */
function offsetsAsText(offsets: readonly GroupOffset[]): string {
  if (offsets.length === 0) return '  No committed offsets.\n';
  const rows = offsets.map(({ topic, partition, currentOffset, logEndOffset, lag, lagMs, member }) => [
    topic,
    String(partition),
    currentOffset === null ? '-' : String(currentOffset),
    logEndOffset === null ? '?' : String(logEndOffset),
    lag === null ? (currentOffset === null ? '-' : '?') : String(lag),
    lagMs === null ? (currentOffset === null ? '-' : '?') : formatSeconds(lagMs),
    member?.memberId ?? '-',
    member === null ? '-' : stripLeadingSlash(member.host),
    member?.clientId ?? '-',
  ]);
  const headers = ['TOPIC', 'PARTITION', 'CURRENT-OFFSET', 'LOG-END-OFFSET', 'LAG', 'LAG-SECONDS', 'MEMBER', 'HOST', 'CLIENT'];
  return formatTable(headers, rows, '  ');
}

function membersAsText({ members }: DescribedGroup): string {
  if (members.length === 0) return '  No active members.\n';
  const rows = members.map(({ memberId, instanceId, host, clientId, epoch, subscription, partitions }) => [
    memberId,
    instanceId ?? '-',
    stripLeadingSlash(host),
    clientId,
    epoch === null ? '-' : String(epoch),
    subscription === null ? '?' : subscription.toSorted().join(',') || '-',
    partitions === null ? '?' : String(partitions.length),
    partitions === null ? '?' : partitionsAsText(partitions),
  ]);
  return formatTable(['MEMBER', 'INSTANCE', 'HOST', 'CLIENT', 'EPOCH', 'SUBSCRIPTION', 'PARTITIONS', 'ASSIGNMENT'], rows, '  ');
}

/** Formats partitions by topic: `orders(0,1) payments(2)`. */
function partitionsAsText(partitions: readonly TopicPartition[]): string {
  if (partitions.length === 0) return '-';
  const byTopic = Map.groupBy(partitions, ({ topic }) => topic);
  return [...byTopic]
    .map(([topic, topicPartitions]) => `${topic}(${topicPartitions.map(({ partition }) => partition).join(',')})`)
    .join(' ');
}

function formatSeconds(ms: number): string {
  return ms === 0 ? '0' : (ms / 1000).toFixed(3);
}
