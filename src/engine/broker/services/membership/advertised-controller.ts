import type { AdvertisedBrokers } from '../../requests/leader-hints.ts';

/** The cluster, as Metadata and DescribeCluster responses describe it. */
export interface AdvertisedCluster extends AdvertisedBrokers {
  readonly nodeId: number;
  readonly clusterId: () => string | undefined;
  /** Id of the active controller; -1 if it is unknown. */
  readonly controllerId: () => number;
}

/**
 * Controller id for responses to clients. Clients send admin requests to the broker with this id. It can be any unfenced broker, because
 * all brokers forward these requests to the controller. Returns the active controller if it is unfenced. Otherwise returns this broker if
 * it is unfenced, or else the first unfenced broker; -1 if all brokers are fenced.
 */
export function advertisedControllerId({ controllerId, nodeId, image }: AdvertisedCluster): number {
  const isAlive = (id: number) => image().brokers.get(id)?.fenced === false;
  if (isAlive(controllerId())) return controllerId();
  if (isAlive(nodeId)) return nodeId;
  return (
    image()
      .brokers.all()
      .find(({ fenced }) => !fenced)?.id ?? -1
  );
}
