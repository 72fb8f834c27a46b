import type { Raft } from '#raft';
import type { LocalPartitions, ReplicationThrottle } from '#replication';
import type { MemoryAccount } from '#transport';
import type { CommonDependencies } from '../../requests/handler.ts';
import type { AdvertisedBrokers } from '../../requests/leader-hints.ts';
import type { ClientQuotas } from '../../requests/quotas/client-quotas.ts';
import type { FetchPositions } from './fetch-positions.ts';
import type { FetchSessions } from './fetch-sessions.ts';
import type { TestOverrides } from './test-overrides.ts';

export interface FetchDependencies extends CommonDependencies, AdvertisedBrokers {
  readonly raft: Raft;
  readonly partitions: LocalPartitions;
  readonly fetchSessions: FetchSessions;
  readonly fetchPositions: FetchPositions;
  readonly testOverrides: TestOverrides;
  /** The replication quota for records that this broker sends to followers (KIP-73). */
  readonly replicationThrottle: ReplicationThrottle;
  readonly quotas: ClientQuotas;
  /** Memory for responses. Each user has a share of this memory, and a request is charged to its user's share. */
  readonly responses: MemoryAccount;
}
