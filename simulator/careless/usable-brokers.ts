import type { PartitionImage } from '#metadata';
import { metadata } from '#protocol/apis/metadata.ts';
import type { SimulatedClient } from '../clients/simulated-client.ts';
import { brokerPort } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';
import type { Hosts } from './hosts.ts';
import { topicName } from './writer.ts';

/** A broker that has heard from nobody for this long must know it. */
const isolationMs = 10_000;

/** Checks that no broker of a larger cluster is ready while it is cut off (C5). */
export function checkIsolatedBrokers(hosts: Hosts): void {
  for (const { name, raft } of hosts.cluster.running) {
    const isCutOff = hosts.linkOf(name) === 'isolated' || hosts.linkOf(name) === 'mute';
    const isOnlyVoter = raft.voters.every(({ id }) => id === raft.nodeId);
    if (isCutOff && hosts.linkAgeMs(name) > isolationMs && !isOnlyVoter && hosts.isReady(name))
      throw new Violation('C5', `${name} is ready, although it has been cut off for ${isolationMs} ms`);
  }
}

/** The partitions of the topic, according to the controller. */
function partitionsOf({ cluster }: Hosts): readonly PartitionImage[] {
  const { controller } = cluster;
  return (controller === undefined ? undefined : cluster.broker(controller)!.cluster.metadata.topics.byName(topicName)?.partitions) ?? [];
}

/** Whether at least three brokers vote and are ready, and each partition has three in-sync replicas. One broken link must not stop them. */
export function isHealthy(hosts: Hosts): boolean {
  const { cluster } = hosts;
  const partitions = partitionsOf(hosts);
  const isSound = (id: number) => hosts.isReady(cluster.hostNameOf(id)!) && hosts.linkOf(cluster.hostNameOf(id)!) === undefined;
  if (partitions.length === 0 || !partitions.every(({ isr, replicas }) => isr.length >= 3 && replicas.every(isSound))) return false;
  const { voters } = cluster.broker(cluster.controller!)!.raft;
  return (
    voters.length >= 3 &&
    voters.every(({ id, directoryId }) => isSound(id) && cluster.broker(cluster.hostNameOf(id)!)!.raft.directoryId === directoryId)
  );
}

/** Checks that a broker with a broken link does not send clients to itself, because it cannot commit their records (C6). */
export async function checkClientsAreSentAway(hosts: Hosts, client: SimulatedClient, name: string): Promise<void> {
  const request = { topics: [{ name: topicName }], allowAutoTopicCreation: false };
  const response = await client.send({ host: name, port: brokerPort }, metadata, request);
  const led = response?.topics[0]?.partitions.find(({ leaderId }) => leaderId === hosts.cluster.nodeIdOf(name));
  if (led !== undefined)
    throw new Violation('C6', `${name} is ${hosts.linkOf(name)}, but names itself as the leader of ${topicName}-${led.partitionIndex}`);
}
