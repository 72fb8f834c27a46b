import { KafkaError } from '#protocol';
import { type ActivityReports, brokerReport } from '#protocol/extensions/broker-report.ts';
import { bindHandlers, type Handler, handler } from '../requests/handler.ts';
import { anyBroker } from '../requests/sender.ts';
import type { BrokerActivity } from './activity.ts';

export type ReportSource = Pick<BrokerActivity, 'report'>;

/** BrokerReport: returns a report about this broker to the broker that serves the web console. */
const handleBrokerReport = handler(
  brokerReport,
  { versions: '0', access: 'broker', sender: anyBroker },
  async ({ name, query }, _context, activity: ReportSource) => {
    const report = await activity.report(name as keyof ActivityReports, parseQuery(query));
    return { errorCode: 'NONE' as const, report: Buffer.from(JSON.stringify(report)) };
  },
);

/** Handlers for the web console. */
export function createActivityHandlers(activity: ReportSource): Handler[] {
  return bindHandlers(activity, [handleBrokerReport]);
}

/** @throws KafkaError INVALID_REQUEST */
function parseQuery(query: Buffer): object {
  try {
    const parsed: unknown = JSON.parse(query.toString());
    if (typeof parsed === 'object' && parsed !== null) return parsed;
  } catch {
    // Rejected below.
  }
  throw new KafkaError('INVALID_REQUEST', 'the query of a report must be a JSON object');
}
