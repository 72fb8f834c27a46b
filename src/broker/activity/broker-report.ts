import { KafkaError } from '#protocol';
import { brokerReport } from '#protocol/extensions/broker-report.ts';
import { handler } from '../requests/handler.ts';
import { anyBroker } from '../requests/sender.ts';
import type { ActivityReports } from './activity.ts';

/** BrokerReport: returns a report about this broker to the broker that serves the web console. */
export const handleBrokerReport = handler(
  brokerReport,
  { versions: '0', access: 'broker', sender: anyBroker },
  async ({ name, query }, { activity }) => {
    const report = await activity.report(name as keyof ActivityReports, parseQuery(query));
    return { errorCode: 'NONE' as const, report: Buffer.from(JSON.stringify(report)) };
  },
);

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
