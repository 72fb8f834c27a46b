import type { Clock } from '#platform';
import { KafkaError } from '#protocol';
import type { ActivityReports, ClientQuery } from '#protocol/extensions/broker-report.ts';
import type { KafkaServer } from '#transport';
import type { FetchPositions } from '../../apis/fetch/fetch-positions.ts';
import type { ShareSessions } from '../../apis/share/share-sessions.ts';
import type { ClientProblems } from '../../requests/client-problems.ts';
import type { Telemetry } from '../telemetry.ts';
import type { BrokerHistory } from './broker-history.ts';
import { readBrokerMetrics } from './broker-metrics.ts';
import { listClients } from './client-list.ts';
import type { EventLog } from './event-log.ts';

export interface BrokerActivityOptions {
  readonly clock: Clock;
  readonly telemetry: Telemetry;
  readonly servers: readonly Pick<KafkaServer, 'kafkaConnections'>[];
  readonly memoryLimitBytes: number | undefined;
  readonly problems: ClientProblems;
  readonly events: EventLog;
  readonly history: BrokerHistory;
  readonly shareSessions: Pick<ShareSessions, 'groupsInUse'>;
  readonly fetchPositions: FetchPositions;
}

/** Reports what this broker and its clients do, for the web console. */
export class BrokerActivity {
  readonly #options: BrokerActivityOptions;
  readonly #startedAt: number;

  constructor(options: BrokerActivityOptions) {
    this.#options = options;
    this.#startedAt = options.clock.now();
  }

  /** @throws KafkaError INVALID_REQUEST for an unknown name */
  async report<Name extends keyof ActivityReports>(
    name: Name,
    query: ActivityReports[Name]['query'],
  ): Promise<ActivityReports[Name]['result']> {
    return (await this.#report(name, query)) as ActivityReports[Name]['result'];
  }

  #report(name: keyof ActivityReports, query: object): unknown {
    const { clock, telemetry, servers, memoryLimitBytes, problems, events, history, shareSessions, fetchPositions } = this.#options;
    switch (name) {
      case 'metrics':
        return { ...readBrokerMetrics(telemetry), startedAt: this.#startedAt, memoryLimitBytes: memoryLimitBytes ?? null };
      case 'clients':
        return listClients(
          query as ClientQuery,
          servers.flatMap(({ kafkaConnections }) => [...kafkaConnections]),
          problems,
          telemetry.services.clientMetrics,
          clock,
        );
      case 'events':
        return events.read((query as { after: number }).after);
      case 'history':
        return history.describe((query as { periodMs: number }).periodMs);
      case 'throttled':
        return telemetry.services.quotas.throttledConsumers().map((each) => ({ ...each, brokerId: telemetry.services.nodeId }));
      case 'backup':
        return telemetry.services.backup.monitor.measureBacklog();
      case 'problems':
        return telemetry.health.report();
      case 'shareGroups':
        return shareSessions.groupsInUse();
      case 'fetches':
        return fetchPositions.consumersOf((query as ActivityReports['fetches']['query']).partitions);
      default:
        throw new KafkaError('INVALID_REQUEST', `this broker has no report ${name}`);
    }
  }
}
