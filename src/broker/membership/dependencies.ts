import type { Raft } from '#raft';
import type { BrokerAuthenticator } from '#security';
import type { AdvertisedCluster } from './advertised-controller.ts';
import type { IdentityCheck } from './identity-check.ts';

export interface MembershipDependencies extends AdvertisedCluster {
  readonly raft: Raft;
  readonly identityCheck: Pick<IdentityCheck, 'respond'>;
  readonly brokerAuthenticator: Pick<BrokerAuthenticator, 'isAddressOf'>;
}
