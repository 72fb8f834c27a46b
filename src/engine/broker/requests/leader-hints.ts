import type { MetadataImage } from '#metadata';
import type { Address } from '#platform';

/** The brokers of the cluster, as clients reach them. */
export interface AdvertisedBrokers {
  /** The latest cluster metadata that this broker has applied. */
  readonly image: () => MetadataImage;
  /**
   * The advertised address of a broker.
   * @param local the address of this broker that the client connected to
   */
  readonly addressOf: (brokerId: number, local?: Address) => Address | undefined;
}

/**
 * The current leader of a partition, for a client that sent its request to the wrong broker (KIP-951). Undefined if the partition has no
 * leader or does not exist.
 * @param byId whether this request version identifies topics by id
 */
export function currentLeaderOf(
  topic: { readonly name: string; readonly topicId: string },
  index: number,
  byId: boolean,
  image: MetadataImage,
): { leaderId: number; leaderEpoch: number } | undefined {
  const found = byId ? image.topics.byId(topic.topicId) : image.topics.byName(topic.name);
  const partition = found?.partitions[index];
  return partition === undefined || partition.leader === -1
    ? undefined
    : { leaderId: partition.leader, leaderEpoch: partition.leaderEpoch };
}

/** Addresses of the current leaders in a response, without duplicates (KIP-951). */
export function nodeEndpointsOf(leaderIds: Iterable<number>, { image, addressOf }: AdvertisedBrokers) {
  return [...new Set(leaderIds)].flatMap((nodeId) => {
    const address = addressOf(nodeId);
    const rack = image().brokers.get(nodeId)?.rack ?? null;
    return address === undefined ? [] : [{ nodeId, host: address.host, port: address.port, rack }];
  });
}
