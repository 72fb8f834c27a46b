import { type Cluster, createRequestError } from '#client';
import { KafkaError } from '#protocol';
import { type DescribeClusterResponse, describeCluster } from '#protocol/apis/describe-cluster.ts';

/** Describes the cluster and its brokers. Fenced brokers are included if the cluster supports it (KIP-1073). */
export async function describeBrokers(cluster: Cluster): Promise<DescribeClusterResponse> {
  const request = { includeClusterAuthorizedOperations: false, includeFencedBrokers: true };
  let response: DescribeClusterResponse;
  try {
    response = await cluster.send('anyone', describeCluster, request);
  } catch (error) {
    if (!(error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION')) throw error;
    response = await cluster.send('anyone', describeCluster, { ...request, includeFencedBrokers: false });
  }
  if (response.errorCode !== 'NONE') throw createRequestError('the cluster', response.errorCode, response.errorMessage);
  return response;
}
