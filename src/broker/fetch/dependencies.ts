import type { EffectiveConfigs } from '#metadata';
import type { Clock, Logger } from '#platform';
import type { Raft } from '#raft';
import type { LocalPartitions, ReplicationThrottle } from '#replication';
import type { MemoryAccount } from '#transport';
import type { ClientQuotas } from '../quotas/client-quotas.ts';
import type { AdvertisedBrokers } from '../requests/leader-hints.ts';
import type { FetchPositions } from './fetch-positions.ts';
import type { FetchSessions } from './fetch-sessions.ts';

export interface FetchDependencies extends AdvertisedBrokers {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly configs: EffectiveConfigs;
  readonly raft: Raft;
  readonly partitions: LocalPartitions;
  readonly fetchSessions: FetchSessions;
  readonly fetchPositions: FetchPositions;
  /** The replication quota for records that this broker sends to followers (KIP-73). */
  readonly replicationThrottle: ReplicationThrottle;
  readonly quotas: ClientQuotas;
  /** Memory for responses. */
  readonly responses: MemoryAccount;
}
