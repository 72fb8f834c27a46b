import { type DescribeQuorumResponse, describeQuorum } from '#protocol/apis/describe-quorum.ts';
import type { Cluster, SendOptions } from '../cluster.ts';
import { createRequestError } from './request-error.ts';

export const metadataTopic = '__cluster_metadata';
/** A voter counts as down if its last fetch is older than this. A running voter fetches at least every 0.5 s. */
export const maxSinceFetchMs = 5_000;

/** The leader, voters and observers of the metadata log. */
export type Quorum = DescribeQuorumResponse['topics'][number]['partitions'][number];

/** Requests the state of the metadata quorum from its leader. @throws KafkaError if there is no leader */
export async function readQuorum(
  cluster: Cluster,
  options?: SendOptions,
): Promise<Quorum & { readonly nodes: DescribeQuorumResponse['nodes'] }> {
  const topics = [{ topicName: metadataTopic, partitions: [{ partitionIndex: 0 }] }];
  const response = await cluster.send('controller', describeQuorum, { topics }, options);
  if (response.errorCode !== 'NONE') throw createRequestError('the quorum', response.errorCode, response.errorMessage);
  const partition = response.topics[0]?.partitions[0];
  if (partition === undefined || partition.errorCode !== 'NONE')
    throw createRequestError('the quorum', partition?.errorCode ?? 'UNKNOWN_SERVER_ERROR', partition?.errorMessage);
  return { ...partition, nodes: response.nodes };
}
