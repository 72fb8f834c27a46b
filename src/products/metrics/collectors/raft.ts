import { defineGauge, defineHistogram } from '../definition.ts';
import type { Collector, ScrapeContext } from '../metric-samples.ts';
import { RecentDurations, RecentRate } from '../recent.ts';

const raftGauge = (name: string, help: string, labels: readonly string[] = []) =>
  defineGauge(`kafka_server_raftmetrics_${name}`, 'broker', labels, help);

const raftState = raftGauge(
  'current_state',
  'Always 1. The label current_state is the state of this broker: leader, follower, observer, candidate, prospective, unattached or resigned.',
  ['current_state'],
);
const leaderId = raftGauge('current_leader', 'Broker id of the metadata quorum leader; -1 if unknown.');
const leaderEpoch = raftGauge('current_epoch', 'Leader epoch of the metadata quorum.');
const votedFor = raftGauge('current_vote', 'Broker id for which this broker voted in the current epoch; -1 if it has not voted.');
const isVoter = defineGauge('kafkalite_quorum_voter', 'broker', [], '1 if this broker is a voter of the metadata quorum, else 0.');
const highWatermark = raftGauge('high_watermark', 'High watermark of the metadata log.');
const logEndOffset = raftGauge('log_end_offset', 'Log end offset of the metadata log on this broker.');
const voterCount = raftGauge('number_of_voters', 'Number of voters.');
const observerCount = raftGauge('number_of_observers', 'Number of observers. Only the leader reports it.');
const appendRate = raftGauge(
  'append_records_rate',
  'Metadata records per second appended by this broker as the leader, over the last one to two minutes.',
);
const fetchRate = raftGauge('fetch_records_rate', 'Metadata records per second fetched from the leader, over the last one to two minutes.');
const averageCommitLatency = raftGauge(
  'commit_latency_avg',
  'Average commit latency of metadata batches in milliseconds since the start of the broker. Only brokers that have been the leader report it.',
);
const maxCommitLatency = raftGauge(
  'commit_latency_max',
  'Maximum commit latency of metadata batches in milliseconds, over the last one to two minutes.',
);
const commitLatency = defineHistogram(
  'kafkalite_metadata_commit_seconds',
  'broker',
  [],
  'Histogram of the commit latency of metadata batches. Only one of several concurrent batches is measured.',
);

/** Metrics of the metadata quorum, with the names of Kafka's raft-metrics. */
export function raftCollector(): Collector {
  const rate = new RecentRate();
  const recentCommits = new RecentDurations();
  return {
    title: 'Metadata log (Raft)',
    metrics: [
      raftState,
      leaderId,
      leaderEpoch,
      votedFor,
      isVoter,
      highWatermark,
      logEndOffset,
      voterCount,
      observerCount,
      appendRate,
      fetchRate,
      averageCommitLatency,
      maxCommitLatency,
      commitLatency,
    ],
    collect({ telemetry, samples }: ScrapeContext): void {
      const { raft, clock } = telemetry.services;
      const now = clock.monotonic();
      samples.set(raftState, 1, raft.state);
      samples.set(leaderId, raft.leader.leaderId);
      samples.set(leaderEpoch, raft.leader.leaderEpoch);
      samples.set(votedFor, raft.votedFor);
      samples.set(isVoter, raft.isVoter ? 1 : 0);
      samples.set(highWatermark, raft.highWatermark);
      samples.set(logEndOffset, raft.logEndOffset);
      samples.set(voterCount, raft.voters.length);
      if (raft.observerCount !== undefined) samples.set(observerCount, raft.observerCount);
      const perSecond = rate.perSecond(Number(raft.logEndOffset), now);
      samples.set(appendRate, raft.state === 'leader' ? perSecond : 0);
      samples.set(fetchRate, raft.state === 'leader' ? 0 : perSecond);
      const { commitTimes } = raft;
      samples.addHistogram(commitLatency, commitTimes);
      if (commitTimes.count === 0) return;
      const [max] = recentCommits.quantiles([commitTimes], [1], now);
      samples.set(averageCommitLatency, commitTimes.sumMs / commitTimes.count);
      samples.set(maxCommitLatency, max!);
    },
  };
}
