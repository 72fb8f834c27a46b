import { adviseOnVoters, countSpareVoters } from '#metadata';
import { pluralize } from '#notation';
import { maxSinceFetchMs } from '../admin/quorum.ts';
import type { Finding } from './finding.ts';

/** The state of a voter of the metadata quorum, as seen by its leader. */
export interface VoterStatus {
  readonly id: number;
  /** Number of records in the metadata log that the voter has not fetched yet. */
  readonly lag: number;
  /** Time since the voter's last fetch; undefined if the cluster does not report it, Infinity if it has not fetched from the current leader. */
  readonly sinceFetchMs: number | undefined;
  readonly sinceCaughtUpMs: number | undefined;
}

const maxSinceCaughtUpMs = 5_000;
const kafkaAdviceOnVoters = 'Run three or five controllers. To add one, use `kafka-metadata-quorum.sh add-controller`.';

/** Reports the size of the metadata quorum, and voters that are down or behind. */
export function quorumFindings(voters: readonly VoterStatus[], observers: readonly number[] = []): Finding[] {
  const isSilent = ({ sinceFetchMs }: VoterStatus) => (sinceFetchMs ?? 0) > maxSinceFetchMs;
  const silent = voters.filter(isSilent);
  const behind = voters.filter((voter) => !isSilent(voter) && voter.lag > 0 && (voter.sinceCaughtUpMs ?? 0) > maxSinceCaughtUpMs);
  const findings: Finding[] = [quorumSizeFinding(voters.length)];
  if (silent.length > 0) findings.push(downVotersFinding(silent, voters.length));
  if (observers.length > 0) findings.push(observersFinding(observers, voters.length));
  for (const { id, lag, sinceCaughtUpMs } of behind)
    findings.push({
      what: `Voter ${id}`,
      level: 'warn',
      seen: `is ${pluralize(lag, 'offset')} behind in the metadata log, last caught up ${ago(sinceCaughtUpMs!)}`,
      advice: 'Check whether its disk, network or CPU is overloaded. A voter that is behind cannot replace the leader.',
    });
  return findings;
}

function quorumSizeFinding(voters: number): Finding {
  const what = 'Quorum';
  const spare = countSpareVoters(voters, 0);
  if (voters === 1)
    return {
      what,
      level: 'warn',
      seen: '1 voter. While it is down, metadata cannot change',
      advice: 'This is enough for tests. In production use three brokers, which tolerate one failure.',
    };
  if (voters % 2 === 0)
    return {
      what,
      level: 'warn',
      seen: `${voters} voters tolerate ${failures(spare)}, the same as ${voters - 1}`,
      advice: spare === 0 ? adviseOnVoters([]) : 'Set controller.quorum.target.voters to 3 or 5.',
      kafkaAdvice: kafkaAdviceOnVoters,
    };
  return { what, level: 'ok', seen: `${voters} voters tolerate ${failures(spare)}` };
}

/**
 * Reports the observers of the metadata log. Observers are normal in a large cluster. But if there is only one voter, or an even number of
 * voters, an observer should become a voter.
 */
function observersFinding(ids: readonly number[], voters: number): Finding {
  const subject = ids.length === 1 ? `broker ${ids[0]} follows` : `brokers ${ids.join(', ')} follow`;
  const finding = { what: 'Observers', seen: `${subject} the metadata log without a vote` };
  if (voters > 2 && voters % 2 === 1) return { ...finding, level: 'ok' };
  const advice = adviseOnVoters([]);
  return { ...finding, level: 'warn', advice, kafkaAdvice: kafkaAdviceOnVoters };
}

function downVotersFinding(silent: readonly VoterStatus[], voters: number): Finding {
  const spare = countSpareVoters(voters, silent.length);
  const details = silent.map(({ id, sinceFetchMs }) =>
    sinceFetchMs === Number.POSITIVE_INFINITY
      ? `voter ${id} has not fetched from the current leader`
      : `voter ${id} last fetched ${ago(sinceFetchMs!)}`,
  );
  const seen = `${details.join(', ')}; ${describeFaultTolerance(spare)}`;
  const advice = adviseOnVoters(silent.map(({ id }) => id));
  return { what: 'Voters', level: spare < 0 ? 'fail' : 'warn', seen, advice, kafkaAdvice: 'Start the controllers that are down.' };
}

function describeFaultTolerance(spare: number): string {
  if (spare < 0) return 'the majority is lost';
  if (spare === 0) return 'if one more fails, the majority is lost';
  return `the others tolerate ${failures(spare)}`;
}

function failures(count: number): string {
  return count === 0 ? 'no failure' : pluralize(count, 'failure');
}

function ago(ms: number): string {
  return `${Math.round(ms / 1000)} s ago`;
}
