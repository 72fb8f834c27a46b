import type { EffectiveConfigs } from '#metadata';
import type { Logger } from '#platform';
import type { Raft } from '#raft';
import type { BrokerCredentials } from '#security';
import type { LogDirectory } from '#storage';
import type { PeerClient, TlsChoices } from '#transport';
import type { Endpoint } from '../../config/broker-config.ts';
import type { StartupSettings } from '../../config/settings.ts';
import type { Identity } from './identity.ts';
import type { RejoinRequest } from './startup/rejoin-request.ts';

/** What a broker must have opened before it can join a cluster: its identity, its logs, and its connections to other brokers. */
export interface MembershipParts {
  readonly log: Logger;
  readonly configs: EffectiveConfigs;
  readonly settings: StartupSettings;
  readonly identity: Identity;
  /** The rejoin request that ended the previous run of this broker. Set only if the request may have expired in the meantime. */
  readonly rejoinRequest: RejoinRequest | undefined;
  /** Identifies this run of the broker. */
  readonly incarnationId: string;
  readonly logDirectory: LogDirectory;
  readonly credentials: BrokerCredentials;
  readonly tlsChoices: TlsChoices;
  readonly client: PeerClient;
  readonly raft: Raft;
  readonly endpoints: readonly Endpoint[];
}
