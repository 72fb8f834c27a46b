import { maxSinceFetchMs } from '#client';
import { adviseOnVoters, countSpareVoters } from '#metadata';
import { formatBrokerIds, pluralize } from '#text';
import type { Finding } from './finding.ts';
import type { VoterStatus } from './inspect-cluster.ts';

const maxSinceCaughtUpMs = 5_000;

/** Describes the size of the metadata quorum and its observers. Warns about each voter in `voters` that has stopped fetching or lags. */
export function quorumFindings(size: number, voters: readonly VoterStatus[], observers: readonly number[], lacksGoals: boolean): Finding[] {
  const findings = [sizeFinding(size, lacksGoals), ...voters.flatMap(voterFindings)];
  if (observers.length === 0) return findings;
  const seen = `${formatBrokerIds(observers)} ${observers.length === 1 ? 'follows' : 'follow'} the metadata log without a vote`;
  // Observers are normal in a large cluster. But if the quorum has one voter or an even number of voters, an observer should become a
  // voter.
  const isNormal = size > 2 && size % 2 === 1;
  return [
    ...findings,
    { what: 'Observers', seen, ...(isNormal ? { level: 'ok' } : { level: 'note', advice: adviseOnVoters([], lacksGoals) }) },
  ];
}

function sizeFinding(size: number, lacksGoals: boolean): Finding {
  const what = 'Quorum';
  if (size === 1) {
    const advice = 'This is enough for tests. In production use three brokers, which tolerate one failure.';
    return { what, level: 'note', seen: '1 voter. While it is down, metadata cannot change', advice };
  }
  const spare = countSpareVoters(size, 0);
  const seen = `${size} voters tolerate ${spare === 0 ? 'no failure' : pluralize(spare, 'failure')}`;
  if (size % 2 === 1) return { what, level: 'ok', seen };
  const advice = spare === 0 || lacksGoals ? adviseOnVoters([], lacksGoals) : 'Set controller.quorum.target.voters to 3 or 5.';
  return { what, level: 'note', seen: `${seen}, the same as ${size - 1}`, advice };
}

function voterFindings({ id, lag, sinceFetchMs = 0, sinceCaughtUpMs = 0 }: VoterStatus): Finding[] {
  const finding = (seen: string, advice: string): Finding[] => [{ what: `Voter ${id}`, level: 'warn', seen, advice }];
  if (sinceFetchMs > maxSinceFetchMs) return finding(`last fetched ${ago(sinceFetchMs)}`, 'Start it, or check its network.');
  if (lag <= 0 || sinceCaughtUpMs <= maxSinceCaughtUpMs) return [];
  return finding(
    `is ${pluralize(lag, 'offset')} behind in the metadata log, last caught up ${ago(sinceCaughtUpMs)}`,
    'Check whether its disk, network or CPU is overloaded. A voter that is behind cannot replace the leader.',
  );
}

function ago(ms: number): string {
  return Number.isFinite(ms) ? `${Math.round(ms / 1000)} s ago` : 'before the current leader was elected';
}
