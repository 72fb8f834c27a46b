import { emptyImage } from '#metadata';
import { resolveBrokerMemory } from '#platform';
import { KafkaError } from '#protocol';
import { type ActivityReports, brokerReport } from '#protocol/extensions/broker-report.ts';
import { describeGroupHistory } from '#protocol/extensions/group-history.ts';
import { tryParseJson } from '#text';
import type { BrokerOptions } from '../../assembly/broker-options.ts';
import type { BrokerParts } from '../../assembly/open-parts.ts';
import type { Uses } from '../../assembly/services.ts';
import { handler } from '../../requests/handler.ts';
import type { LocalCluster } from '../../requests/local-cluster.ts';
import { anyBroker } from '../../requests/sender.ts';
import { createReportReader, type ReportReader } from '../report-request.ts';
import { BrokerActivity, type BrokerActivityOptions, type ReportSource } from './activity.ts';
import { BrokerHistory } from './broker-history.ts';
import { readBrokerCounters } from './broker-metrics.ts';
import type { GroupHistories } from './group-histories.ts';
import { HistorySampler } from './history.ts';

/** BrokerReport: returns a report about this broker to the broker that serves the web console. */
const handleBrokerReport = handler(
  brokerReport,
  { versions: '0', access: 'broker', sender: anyBroker },
  async ({ name, query }, _context, { activity }: Uses<'activity'>) => {
    const report = await activity.report(name as keyof ActivityReports, parseQuery(query));
    return { errorCode: 'NONE' as const, report: Buffer.from(JSON.stringify(report)) };
  },
);

/** DescribeGroupHistory: returns the recent lag, the rebalances and the per-partition state of groups that this broker coordinates. */
const handleDescribeGroupHistory = handler(
  describeGroupHistory,
  { versions: '0', access: 'per resource' },
  async ({ groupIds, maxSamples }, { caller }, { groupHistories, clock }: Uses<'groupHistories'>) => {
    const histories = await clock.scheduler.map(groupIds ?? groupHistories.groupsThatWait(), (group) => {
      const mayDescribe =
        caller.mayAsFilter('describe', { group }) &&
        [...groupHistories.topicsOf(group)].every((topic) => caller.mayAsFilter('describe', { topic }));
      return mayDescribe ? groupHistories.describe(group, maxSamples) : undefined;
    });
    return { errorCode: 'NONE' as const, groups: histories.filter((history) => history !== undefined) };
  },
);

/** Handlers for the web console, and for the diagnosis of lag. */
export const activityHandlers = [handleBrokerReport, handleDescribeGroupHistory];

interface ActivityDependencies extends Pick<BrokerActivityOptions, 'telemetry' | 'events' | 'shareSessions' | 'fetchPositions'> {
  readonly cluster: LocalCluster;
  readonly groupHistories: GroupHistories;
}

export interface Activity {
  /** The reports of this broker. */
  readonly reports: ReportSource;
  readonly readReport: ReportReader;
  readonly sampler: HistorySampler;
}

/** Builds the reports and the history of a broker. Call it after all other features, because it reports on them. */
export function createActivity(
  { platform }: BrokerOptions,
  { log, configs, servers, problems, client, raft }: BrokerParts,
  { cluster, groupHistories, ...sources }: ActivityDependencies,
): Activity {
  const { clock } = platform;
  const { telemetry } = sources;
  const memoryLimitBytes = resolveBrokerMemory(configs.broker(emptyImage, 'memory.max.bytes'), platform.memoryBytes);
  const history = new BrokerHistory(clock, () => readBrokerCounters(telemetry));
  const reports = new BrokerActivity({ ...sources, clock, servers, memoryLimitBytes, problems, history });
  const readReport = createReportReader({ cluster, activity: reports, client, raft });
  const sampler = new HistorySampler({ telemetry, cluster, log, broker: history, groups: groupHistories, readReport });
  return { reports, readReport, sampler };
}

/** @throws KafkaError INVALID_REQUEST */
function parseQuery(query: Buffer): object {
  const parsed = tryParseJson(query.toString());
  if (typeof parsed === 'object' && parsed !== null) return parsed;
  throw new KafkaError('INVALID_REQUEST', 'the query of a report must be a JSON object');
}
