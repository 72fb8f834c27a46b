import type { Clock } from '#platform';
import { KafkaError } from '#protocol';
import { type ActivityReports, brokerReport } from '#protocol/extensions/broker-report.ts';
import { describeGroupHistory } from '#protocol/extensions/group-history.ts';
import { tryParseJson } from '#text';
import { handler } from '../../requests/handler.ts';
import { anyBroker } from '../../requests/sender.ts';
import type { ReportSource } from '../report-request.ts';
import type { GroupHistories } from './group-histories.ts';

/** BrokerReport: returns a report about this broker to the broker that serves the web console. */
const handleBrokerReport = handler(
  brokerReport,
  { versions: '0', access: 'broker', sender: anyBroker },
  async ({ name, query }, _context, { activity }: { activity: ReportSource }) => {
    const report = await activity.report(name as keyof ActivityReports, parseQuery(query));
    return { errorCode: 'NONE' as const, report: Buffer.from(JSON.stringify(report)) };
  },
);

/** DescribeGroupHistory: returns the recent lag, the rebalances and the per-partition state of groups that this broker coordinates. */
const handleDescribeGroupHistory = handler(
  describeGroupHistory,
  { versions: '0', access: 'per resource' },
  async ({ groupIds, maxSamples }, { caller }, { groupHistories, clock }: { groupHistories: GroupHistories; clock: Clock }) => {
    const histories = await clock.scheduler.map(groupIds ?? groupHistories.groupsToCopy(), (group) => {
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

/** @throws KafkaError INVALID_REQUEST */
function parseQuery(query: Buffer): object {
  const parsed = tryParseJson(query.toString());
  if (typeof parsed === 'object' && parsed !== null) return parsed;
  throw new KafkaError('INVALID_REQUEST', 'the query of a report must be a JSON object');
}
