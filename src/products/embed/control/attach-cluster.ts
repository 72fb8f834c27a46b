import { type Description, mergeDescriptions } from '#init';
import type { ClusterClock } from '#platform';
import { DirectCluster } from '../brokers/direct-cluster.ts';
import type { ClusterBroker } from '../brokers/embedded-broker.ts';
import { KafkaCluster } from '../kafka-cluster.ts';
import type { Observers } from '../operations/observe-brokers.ts';
import type { ControlPort } from './control-port.ts';

export interface AttachedParts extends Observers {
  readonly brokers: readonly ClusterBroker[];
  readonly clock: ClusterClock;
  readonly control: ControlPort;
  /** The state to which a reset returns. Default: no topics. */
  readonly description: Description | undefined;
}

/** Gives the operations of a test cluster to brokers that `up --memory` has started. `up` still stops them. */
export function attachCluster({ description = mergeDescriptions(), ...parts }: AttachedParts): KafkaCluster {
  const ignore = () => {};
  return new KafkaCluster({
    ...parts,
    description,
    direct: new DirectCluster(parts.brokers, parts.clock),
    processKeepAlive: { ref: ignore, unref: ignore, close: ignore },
    addresses: () => [],
    data: [],
    isPersistent: false,
    security: undefined,
    borrowedDirectory: undefined,
    temporaryDirectory: undefined,
  });
}
