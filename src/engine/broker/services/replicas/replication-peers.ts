import type { MetadataDelta, MetadataImage } from '#metadata';
import { type Address, backoffMs, NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { alterPartition } from '#protocol/apis/alter-partition.ts';
import { assignReplicasToDirs } from '#protocol/apis/assign-replicas-to-dirs.ts';
import { fetch } from '#protocol/apis/fetch.ts';
import type { ReplicationPeers } from '#replication';
import type { PeerClient } from '#transport';
import type { ControllerChannel } from '../../requests/controller-channel.ts';

/** Timeout for AlterPartition and AssignReplicasToDirs requests to the controller. */
const controllerTimeoutMs = 2000;
/**
 * How long a follower waits for the next bytes of a response, in addition to replica.fetch.wait.max.ms. The margin is short, so that the
 * follower replaces a dead connection before it leaves the ISR. The leader may just be slow, so the wait doubles after each timeout, up to
 * replica.socket.timeout.ms.
 */
const fetchTimeoutMarginMs = 2000;

/** Sends the fetch requests of followers to partition leaders, and ISR changes to the controller. */
export function createReplicationPeers(options: {
  readonly client: PeerClient;
  readonly channel: ControllerChannel;
  /** The broker config replica.fetch.wait.max.ms. */
  readonly fetchMaxWaitMs: number;
  /** The broker config replica.socket.timeout.ms. */
  readonly socketTimeoutMs: number;
  readonly image: () => MetadataImage;
}): ReplicationPeers {
  const { client, channel, fetchMaxWaitMs, socketTimeoutMs, image } = options;
  /** The number of timeouts in a row, by leader. */
  const timeouts = new Map<number, number>();
  return {
    async fetch(leaderId, request) {
      const address = interBrokerAddress(leaderId, image());
      if (address === undefined)
        throw new KafkaError('BROKER_NOT_AVAILABLE', `cannot fetch from broker ${leaderId}: the broker is not registered`);
      const failures = timeouts.get(leaderId) ?? 0;
      const timeoutMs = fetchMaxWaitMs + backoffMs({ initialMs: fetchTimeoutMarginMs, maxMs: socketTimeoutMs }, failures);
      try {
        const response = await client.send({ id: leaderId, address }, fetch, request, { channel: 'replica', timeoutMs });
        timeouts.delete(leaderId);
        return response;
      } catch (error) {
        if (error instanceof NetworkError && error.code === 'ETIMEDOUT') timeouts.set(leaderId, failures + 1);
        throw error;
      }
    },
    alterPartition: (request) =>
      channel.send(alterPartition, request, { timeoutMs: controllerTimeoutMs, channel: 'isr', refusal: ({ errorCode }) => errorCode }),
    assignReplicasToDirs: (request) =>
      channel.send(assignReplicasToDirs, request, {
        timeoutMs: controllerTimeoutMs,
        channel: 'isr',
        refusal: ({ errorCode }) => errorCode,
      }),
  };
}

/** Address at which other brokers connect to a broker; undefined if the broker is not registered. */
export function interBrokerAddress(brokerId: number, image: MetadataImage): Address | undefined {
  const endpoint = image.brokers.get(brokerId)?.endpoints[0];
  return endpoint === undefined ? undefined : { host: endpoint.host, port: endpoint.port };
}

/** Clears the reconnect backoff of brokers that have just registered, because they now accept connections. */
export function clearBackoffOfRegisteredBrokers(client: PeerClient, { brokers }: Pick<MetadataDelta, 'brokers'>): void {
  for (const { before, after } of brokers) {
    if (after === undefined || after.epoch === before?.epoch) continue;
    for (const { host, port } of after.endpoints) client.resetBackoff({ id: after.id, address: { host, port } });
  }
}
