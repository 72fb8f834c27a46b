import { explainSetting } from '#text';
import { api } from '../../api.ts';
import type { Setting } from '../../components/settings/types.ts';
import { formatCount, formatCountOf } from '../../format.ts';

/** Says which records of a topic the brokers would delete because of a new setting. Undefined if none. */
export async function findConsequences(
  topic: string,
  settings: readonly Setting[],
  name: string,
  value: string,
): Promise<string | undefined> {
  const current = (other: string) => settings.find((setting) => setting.name === other)?.value ?? '';
  const policy = name === 'cleanup.policy' ? value : current('cleanup.policy');
  if (name === 'cleanup.policy' && value.includes('compact') && !current(name).includes('compact'))
    return 'Only the latest record of each key will remain. New records without a key will be rejected.';
  if (!policy.includes('delete')) return undefined;
  if (name === 'retention.bytes') return describeLargePartitions(topic, value);
  if (name === 'retention.ms') return describeOldRecords(topic, value);
  return name === 'cleanup.policy' && !current(name).includes('delete') ? describeOldRecords(topic, current('retention.ms')) : undefined;
}

async function describeOldRecords(topic: string, retentionMs: string): Promise<string | undefined> {
  if (Number(retentionMs) < 0) return undefined;
  const { partitions } = await api.listPartitions({ topic });
  const toDatetime = new Date(Date.now() - Number(retentionMs)).toISOString();
  // Find the first offset at or after this time in each partition, with a dry run of an offset reset for a nonexistent group.
  const { offsets } = await api.resetGroupOffsets({ group: `console-${Date.now()}`, dryRun: true, topics: [topic], toDatetime });
  const first = new Map(offsets.map(({ partition, newOffset }) => [partition, Number(newOffset)]));
  let [old, all] = [0, 0];
  for (const { partition, earliestOffset, latestOffset } of partitions) {
    old += Math.max(0, (first.get(partition) ?? 0) - Number(earliestOffset));
    all += Number(latestOffset) - Number(earliestOffset);
  }
  if (old === 0) return undefined;
  const age = explainSetting('retention.ms', retentionMs) ?? `${formatCount(retentionMs)} ms`;
  return `${formatCount(old)} of ${formatCountOf(all, 'record')} are older than ${age}. The brokers will delete them within minutes. This cannot be undone.`;
}

async function describeLargePartitions(topic: string, retentionBytes: string): Promise<string | undefined> {
  const limit = Number(retentionBytes);
  if (limit < 0) return undefined;
  const { partitions } = await api.listPartitions({ topic });
  const larger = partitions.filter(({ bytes }) => Number(bytes) > limit).length;
  if (larger === 0) return undefined;
  const size = explainSetting('retention.bytes', retentionBytes) ?? `${formatCount(retentionBytes)} B`;
  return `${formatCountOf(larger, 'partition')} ${larger === 1 ? 'is' : 'are'} larger than ${size}. The brokers will delete the oldest records there within minutes. This cannot be undone.`;
}
