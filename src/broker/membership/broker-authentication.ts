import { emptyImage, type MetadataImage } from '#metadata';
import type { Address, Platform } from '#platform';
import type { Raft } from '#raft';
import { Admission, BrokerAuthenticator, BrokerCertificates, SecurityFiles } from '#security';
import type { BrokerParts } from '../broker-parts.ts';
import type { BrokerConfig } from '../config.ts';
import { identifiesClients } from '../listeners/listener-certificates.ts';
import { brokerListenerNames } from '../listeners/listeners.ts';
import { interBrokerAddress } from '../replicas/replication-peers.ts';

/** Creates the authenticator of other brokers. It finds their addresses in the metadata, the voter set and `--peers`. */
export function createBrokerAuthenticator(
  { clock, disk, network }: Platform,
  config: BrokerConfig,
  { configs, credentials, log, raft, tlsChoices }: BrokerParts,
  image: () => MetadataImage,
): BrokerAuthenticator {
  const { nodeId: brokerId, peers, directory } = config;
  const addressesOf = (id: number) => findBrokerAddresses(id, image(), raft);
  const files = new SecurityFiles({ disk, clock, dataDirectory: directory });
  const superUsers = (configs.broker(emptyImage, 'super.users') ?? '').split(';').map((name) => name.trim());
  const certificates = files.exists ? new BrokerCertificates(files.authority().certificate) : undefined;
  const admission = new Admission({
    files,
    now: () => clock.now(),
    brokerIds: () => [...image().brokers.all(), ...raft.voters].map(({ id }) => id),
    addresses: () =>
      image()
        .brokers.all()
        .flatMap(({ id }) => interBrokerAddress(id, image()) ?? []),
    // A broker with --insecure gives every client full access. The new broker must not copy this setting.
    settings: () => ({ 'super.users': superUsers.filter((name) => name !== 'User:ANONYMOUS').join(';') }),
  });
  const hasAuthorizer = Boolean(configs.broker(emptyImage, 'authorizer.class.name'));
  return new BrokerAuthenticator({
    brokerId,
    credentials,
    network,
    clock,
    log,
    peers,
    tlsChoices,
    addressesOf,
    listeners: new Set(brokerListenerNames(config)),
    ignoresCertificates: (listener) => !identifiesClients(configs, listener),
    superUsers: new Set(superUsers),
    allowsAllUsers: !hasAuthorizer,
    // If ANONYMOUS is a super user, a client of a listener without logins gains nothing if it acts as a broker.
    requiresKnownAddress: hasAuthorizer && !superUsers.includes('User:ANONYMOUS'),
    certificates,
    admission,
  });
}

/** Addresses of a broker in its registration and in the voter set, without duplicates. */
function findBrokerAddresses(brokerId: number, image: MetadataImage, { voters }: Pick<Raft, 'voters'>): readonly Address[] {
  const registered = interBrokerAddress(brokerId, image);
  const voter = voters.find(({ id }) => id === brokerId)?.address;
  const isSame = registered?.host === voter?.host && registered?.port === voter?.port;
  return [registered, isSame ? undefined : voter].filter((address) => address !== undefined);
}
