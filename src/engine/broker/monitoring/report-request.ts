import { KafkaError } from '#protocol';
import { type ActivityReports, brokerReport } from '#protocol/extensions/broker-report.ts';
import type { Raft } from '#raft';
import type { PeerClient } from '#transport';
import type { LocalCluster } from '../requests/local-cluster.ts';

/** Timeout of a report request. It is short, so that a hung broker does not delay a console page that shows several brokers. */
const timeoutMs = 1_500;

/** The reports of this broker. */
export interface ReportSource {
  report<Name extends keyof ActivityReports>(name: Name, query: ActivityReports[Name]['query']): Promise<ActivityReports[Name]['result']>;
}

/**
 * Requests a report from any broker, with the permissions of this broker. The caller must authorize the user.
 * @throws KafkaError, NetworkError
 */
export type ReportReader = <Name extends keyof ActivityReports>(
  brokerId: number,
  name: Name,
  query: ActivityReports[Name]['query'],
) => Promise<ActivityReports[Name]['result']>;

export function createReportReader(cluster: LocalCluster, client: PeerClient, raft: Pick<Raft, 'voters'>, own: ReportSource): ReportReader {
  return async (id, name, query) => {
    if (id === cluster.nodeId) return own.report(name, query);
    const address = cluster.addressOf(id) ?? raft.voters.find((voter) => voter.id === id)?.address;
    if (address === undefined) throw new KafkaError('BROKER_NOT_AVAILABLE', `broker ${id} is not registered`);
    const request = { name, query: Buffer.from(JSON.stringify(query)) };
    const { errorCode, errorMessage, report } = await client.send({ id, address }, brokerReport, request, {
      channel: 'activity',
      timeoutMs,
    });
    if (errorCode !== 'NONE') throw new KafkaError(errorCode, errorMessage ?? undefined);
    return JSON.parse(report.toString());
  };
}
