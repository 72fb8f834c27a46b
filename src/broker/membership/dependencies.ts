import type { Raft } from '#raft';
import type { BrokerAuthenticator } from '#security';
import type { AdvertisedCluster } from './advertised-controller.ts';

export interface MembershipDependencies extends AdvertisedCluster {
  readonly raft: Raft;
  readonly brokerAuthenticator: Pick<BrokerAuthenticator, 'isAddressOf'>;
}
