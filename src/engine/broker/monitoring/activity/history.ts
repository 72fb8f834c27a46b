import type { Cluster } from '#client';
import { ClusterWithTimeouts } from '#client/cluster.ts';
import { UnreadRecordCache } from '#client/groups/lag.ts';
import { background, ignoreError, type Logger, type Timer } from '#platform';
import type { ActivityReports } from '#protocol/extensions/broker-report.ts';
import { describeGroupHistory, sampleIntervalMs } from '#protocol/extensions/group-history.ts';
import type { ReportReader } from '../report-request.ts';
import type { Telemetry } from '../telemetry.ts';
import type { BrokerHistory } from './broker-history.ts';
import type { GroupHistories } from './group-histories.ts';
import { sampleGroups } from './sample-groups.ts';

/** A broker that hangs must not delay the next sample. */
const requestTimeoutMs = 3_000;

export interface HistorySamplerOptions {
  readonly telemetry: Telemetry;
  /** Sends requests with the permissions of this broker. */
  readonly cluster: Cluster;
  readonly log: Logger;
  readonly broker: BrokerHistory;
  readonly groups: GroupHistories;
  readonly readReport: ReportReader;
}

/** Periodically adds samples to the histories of a broker, with a single timer. */
export class HistorySampler {
  readonly #options: HistorySamplerOptions;
  readonly #unreadRecords = new UnreadRecordCache();
  #timer: Timer | undefined;
  #isSamplingGroups = false;

  constructor(options: HistorySamplerOptions) {
    this.#options = options;
  }

  start(): void {
    const { cluster, log } = this.#options;
    this.#sampleBroker();
    this.#timer = cluster.clock.every(sampleIntervalMs, () => {
      this.#sampleBroker();
      background(this.#sampleGroups(), log, 'sample the lag of groups', 'debug');
    });
  }

  close(): void {
    this.#timer?.cancel();
  }

  #sampleBroker(): void {
    try {
      this.#options.broker.addSample();
    } catch (error) {
      // Sampling can fail when the process has no free file descriptor, because Node.js opens a file to measure memory use.
      this.#options.log.debug({ err: error }, 'could not sample the throughput of the broker');
    }
  }

  async #sampleGroups(): Promise<void> {
    if (this.#isSamplingGroups) return;
    this.#isSamplingGroups = true;
    try {
      const { groups, image, nodeId, quotas } = this.#options.telemetry.services;
      const { groups: histories, readReport } = this.#options;
      const cluster = new ClusterWithTimeouts(this.#options.cluster, 0, requestTimeoutMs);
      const snapshots = groups.runtime.readLoadedCores((coordinator) => coordinator.snapshot()).flat();
      const hasEmptyQueue = snapshots.some(({ type, members }) => type === 'share' && members === 0);
      const brokerIds = image.brokers.all().flatMap(({ id, fenced }) => (fenced ? [] : [id]));
      const [samples, throttled, groupsWithWorkers] = await Promise.all([
        sampleGroups(snapshots, { cluster, nodeId, image, histories, unreadRecords: this.#unreadRecords, readReport }),
        this.#readReports(quotas.isActive && snapshots.length > 0 ? brokerIds : [], 'throttled'),
        this.#readReports(hasEmptyQueue ? brokerIds : [], 'shareGroups'),
      ]);
      histories.addSamples(samples, throttled, groupsWithWorkers);
      await this.#copyHistories(cluster);
    } finally {
      this.#isSamplingGroups = false;
    }
  }

  /** Copies the group histories from each coordinator whose groups this broker could take over in a failover. */
  async #copyHistories(cluster: Cluster): Promise<void> {
    const { image, nodeId } = this.#options.telemetry.services;
    const partitions = image.topics.byName('__consumer_offsets')?.partitions ?? [];
    const leaders = partitions.flatMap(({ leader, replicas }) =>
      leader >= 0 && leader !== nodeId && replicas.includes(nodeId) ? [leader] : [],
    );
    await Promise.all(
      Array.from(new Set(leaders), async (leader) => {
        const response = await cluster.send(leader, describeGroupHistory, { groupIds: null, maxSamples: 0 }).catch(ignoreError);
        if (response?.errorCode === 'NONE') this.#options.groups.storeCopies(leader, response.groups);
      }),
    );
  }

  /** Concatenates the reports of the brokers that respond. */
  async #readReports<Name extends 'throttled' | 'shareGroups'>(
    brokerIds: readonly number[],
    name: Name,
  ): Promise<ActivityReports[Name]['result'][number][]> {
    const reports = await Promise.all(brokerIds.map((id) => this.#options.readReport(id, name, {}).catch(ignoreError)));
    return reports.flatMap<ActivityReports[Name]['result'][number]>((report) => report ?? []);
  }
}
