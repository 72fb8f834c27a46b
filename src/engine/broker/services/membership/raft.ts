import { KafkaError, zeroUuid } from '#protocol';
import { beginQuorumEpoch } from '#protocol/apis/begin-quorum-epoch.ts';
import { type DescribeQuorumResponseInput, describeQuorum } from '#protocol/apis/describe-quorum.ts';
import { endQuorumEpoch } from '#protocol/apis/end-quorum-epoch.ts';
import { fetchSnapshot } from '#protocol/apis/fetch-snapshot.ts';
import { updateRaftVoter } from '#protocol/apis/update-raft-voter.ts';
import { vote } from '#protocol/apis/vote.ts';
import { type Context, handler } from '../../requests/handler.ts';
import type { MembershipDependencies } from './dependencies.ts';

/** Handlers of the Raft APIs: elections and snapshots of the metadata log, and the addresses of its voters. */
export const raftHandlers = [
  handler(
    vote,
    { versions: '0-2', access: 'broker', sender: ({ topics }) => onlyPartition(topics)?.replicaId ?? -1, beforeFormed: true },
    async (request, context, { raft }: MembershipDependencies) => removeNodeEndpoints(await raft.vote(request), context),
  ),
  handler(
    beginQuorumEpoch,
    { versions: '0-1', access: 'broker', sender: ({ topics }) => onlyPartition(topics)?.leaderId ?? -1, beforeFormed: true },
    async (request, context, { brokerAuthenticator, raft }: MembershipDependencies) => {
      const leaderId = onlyPartition(request.topics)?.leaderId ?? -1;
      if (!request.leaderEndpoints.every((endpoint) => brokerAuthenticator.isAddressOf(leaderId, endpoint)))
        throw new KafkaError('INVALID_REQUEST', `the leader endpoints are not addresses of broker ${leaderId}`);
      return removeNodeEndpoints(await raft.beginQuorumEpoch(request), context);
    },
  ),
  handler(
    endQuorumEpoch,
    { versions: '0-1', access: 'broker', sender: ({ topics }) => onlyPartition(topics)?.leaderId ?? -1, beforeFormed: true },
    async (request, context, { raft }: MembershipDependencies) => removeNodeEndpoints(await raft.endQuorumEpoch(request), context),
  ),
  handler(
    fetchSnapshot,
    { versions: '0-1', access: 'broker', sender: ({ replicaId }) => replicaId, beforeFormed: true },
    async (request, context, { raft }: MembershipDependencies) => removeNodeEndpoints(await raft.fetchSnapshot(request), context),
  ),
  handler(
    updateRaftVoter,
    { versions: '0', access: 'broker', sender: ({ voterId }) => voterId, beforeFormed: true },
    (request, _context, { raft }: MembershipDependencies) => raft.updateRaftVoter(request),
  ),
  handler(
    describeQuorum,
    { versions: '0-2', access: 'describe cluster', location: 'controller', beforeFormed: true },
    async (request, { apiVersion }, { raft }: MembershipDependencies) => {
      const response = await raft.describeQuorum(request);
      return apiVersion < 2 ? removeDirectoryIds(response) : response;
    },
  ),
];

/** The partition in a Raft request, which is always partition 0 of the metadata log. Raft rejects requests with more partitions. */
function onlyPartition<P>(topics: readonly { readonly partitions: readonly P[] }[]): P | undefined {
  return topics[0]?.partitions[0];
}

/** Removes the leader's endpoint from the response, because version 0 of the Raft APIs has no field for it. */
function removeNodeEndpoints<R extends object>(response: R, { apiVersion }: Context): R {
  return apiVersion === 0 ? { ...response, nodeEndpoints: [] } : response;
}

/** Removes directory ids from a DescribeQuorum response, because versions below 2 have no field for them. */
function removeDirectoryIds({ topics, ...response }: DescribeQuorumResponseInput): DescribeQuorumResponseInput {
  const strip = <R extends object>(replicas: readonly R[]) => replicas.map((replica) => ({ ...replica, replicaDirectoryId: zeroUuid }));
  return {
    ...response,
    nodes: [],
    topics: topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((partition) => ({
        ...partition,
        currentVoters: strip(partition.currentVoters),
        observers: strip(partition.observers),
      })),
    })),
  };
}
