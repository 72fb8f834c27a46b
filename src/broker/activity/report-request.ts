import type { Address } from '#platform';
import { KafkaError } from '#protocol';
import { type ActivityReports, brokerReport } from '#protocol/extensions/broker-report.ts';
import type { BrokerClient } from '#transport';

/** Timeout of a report. It is short, so that a page about several brokers does not wait long for a broker that hangs. */
const timeoutMs = 1_500;

/**
 * Requests a report from another broker, with the access of this broker. The caller must authorize the user.
 * @throws KafkaError, NetworkError
 */
export async function requestReport<Name extends keyof ActivityReports>(
  name: Name,
  query: ActivityReports[Name]['query'],
  { client, address }: { readonly client: BrokerClient; readonly address: Address },
): Promise<ActivityReports[Name]['result']> {
  const request = { name, query: Buffer.from(JSON.stringify(query)) };
  const { errorCode, errorMessage, report } = await client.send(address, brokerReport, request, { channel: 'activity', timeoutMs });
  if (errorCode !== 'NONE') throw new KafkaError(errorCode, errorMessage ?? undefined);
  return JSON.parse(report.toString());
}
