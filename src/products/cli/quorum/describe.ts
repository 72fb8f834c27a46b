import { type Quorum, readQuorum } from '#client';
import { zeroUuid } from '#protocol';
import { pluralize } from '#text';
import type { AdminFlags } from '../common/admin-flags.ts';
import { formatTable } from '../common/table.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print } from '../print.ts';

type QuorumReplica = Quorum['currentVoters'][number];

/** `quorum describe`: shows the leader, voters and observers of the metadata log, with their lag. */
export async function quorumDescribe(flags: AdminFlags): Promise<ExitCode> {
  const quorum = await withCluster(flags, (cluster) => readQuorum(cluster));
  print(flags.json ? `${JSON.stringify(quorumAsJson(quorum))}\n` : quorumAsText(quorum));
  return exitCodes.ok;
}

/**
 * Formats a table of voters and observers, the leader first. The table also shows when each voter and observer last caught up with the
 * leader, by the leader's clock.
 */
function quorumAsText({ leaderId, leaderEpoch, highWatermark, currentVoters, observers }: Quorum): string {
  const heading = `Leader ${leaderId} in epoch ${leaderEpoch}; ${pluralize(currentVoters.length, 'voter')}, ${pluralize(observers.length, 'observer')}; committed up to offset ${highWatermark}\n`;
  const leader = currentVoters.find(({ replicaId }) => replicaId === leaderId);
  const end = leader?.logEndOffset ?? highWatermark;
  const row = (member: QuorumReplica, role: string) => [
    String(member.replicaId),
    member.replicaId === leaderId ? 'leader' : role,
    String(member.logEndOffset),
    String(member.logEndOffset < 0n ? '?' : end - member.logEndOffset),
    formatCaughtUpTime(member.lastCaughtUpTimestamp, leader),
    member.replicaDirectoryId === zeroUuid ? '-' : member.replicaDirectoryId,
  ];
  const voters = [...currentVoters].sort(
    (a, b) => Number(b.replicaId === leaderId) - Number(a.replicaId === leaderId) || a.replicaId - b.replicaId,
  );
  const rows = [...voters.map((member) => row(member, 'voter')), ...observers.map((member) => row(member, 'observer'))];
  return heading + formatTable(['NODE', 'ROLE', 'LOG END', 'LAG', 'CAUGHT UP', 'DIRECTORY'], rows, '  ');
}

function formatCaughtUpTime(timestamp: bigint, leader: QuorumReplica | undefined): string {
  const now = leader?.lastCaughtUpTimestamp ?? -1n;
  if (timestamp < 0n || now < 0n) return '?';
  const ms = now - timestamp;
  return ms <= 0n ? 'now' : `${ms} ms ago`;
}

function quorumAsJson({ leaderId, leaderEpoch, highWatermark, currentVoters, observers }: Quorum): object {
  const member = ({ replicaId, replicaDirectoryId, logEndOffset, lastFetchTimestamp, lastCaughtUpTimestamp }: QuorumReplica) => ({
    node: replicaId,
    directory: replicaDirectoryId,
    logEndOffset: Number(logEndOffset),
    lastFetchTimestamp: Number(lastFetchTimestamp),
    lastCaughtUpTimestamp: Number(lastCaughtUpTimestamp),
  });
  return {
    leader: leaderId,
    leaderEpoch,
    highWatermark: Number(highWatermark),
    voters: currentVoters.map(member),
    observers: observers.map(member),
  };
}
