import type { Raft } from '#raft';
import type { BrokerAuthenticator } from '#security';
import type { Roles } from '../../config/roles.ts';
import type { AdvertisedCluster } from './advertised-controller.ts';
import type { Startup } from './startup/startup.ts';

export interface MembershipDependencies extends AdvertisedCluster {
  readonly raft: Raft;
  readonly roles: Roles;
  readonly startup: Pick<Startup, 'respond'>;
  readonly brokerAuthenticator: Pick<BrokerAuthenticator, 'isAddressOf'>;
}
