import { KafkaError, type ResponseInput } from '#protocol';
import { describeCluster } from '#protocol/apis/describe-cluster.ts';
import { authorizedClusterOperations, operationsNotRequested } from '../../requests/authorized-operations.ts';
import type { Caller } from '../../requests/caller.ts';
import { handler } from '../../requests/handler.ts';
import { advertisedControllerId } from './advertised-controller.ts';
import type { MembershipDependencies } from './dependencies.ts';

const brokerEndpointType = 1;
const controllerEndpointType = 2;

type ClusterResponse = ResponseInput<typeof describeCluster>;
type Nodes = Pick<ClusterResponse, 'controllerId' | 'brokers'>;

/** DescribeCluster: returns the cluster id, the controller, and the brokers or the controllers (KIP-919). */
export const handleDescribeCluster = handler(
  describeCluster,
  { versions: '0-2', access: 'anyone', beforeFormed: true },
  (request, { caller }, dependencies: MembershipDependencies): ClusterResponse => {
    const { endpointType } = request;
    if (endpointType !== brokerEndpointType && endpointType !== controllerEndpointType)
      throw new KafkaError('UNSUPPORTED_ENDPOINT_TYPE', `endpoint type ${endpointType} is unknown: use 1 for brokers or 2 for controllers`);
    return {
      throttleTimeMs: 0,
      errorCode: 'NONE',
      errorMessage: null,
      endpointType,
      clusterId: dependencies.clusterId() ?? '',
      ...(endpointType === brokerEndpointType
        ? listBrokers(request.includeFencedBrokers, caller, dependencies)
        : listControllers(caller, dependencies)),
      clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
        ? authorizedClusterOperations(caller)
        : operationsNotRequested,
    };
  },
);

function listBrokers(includesFenced: boolean, caller: Caller, dependencies: MembershipDependencies): Nodes {
  return {
    controllerId: advertisedControllerId(dependencies),
    brokers: dependencies
      .image()
      .brokers.all()
      .filter(({ fenced }) => !fenced || includesFenced)
      .flatMap(({ id, rack, fenced }) => {
        const address = dependencies.addressOf(id, caller.local);
        return address === undefined ? [] : [{ brokerId: id, host: address.host, port: address.port, rack, isFenced: fenced }];
      }),
  };
}

/**
 * Lists the voters. For a voter that is also a broker, returns its advertised address, because the client may not reach its voter address.
 */
function listControllers(caller: Caller, { addressOf, controllerId, nodeId, raft, roles }: MembershipDependencies): Nodes {
  if (!roles.isController)
    throw new KafkaError('MISMATCHED_ENDPOINT_TYPE', `node ${nodeId} is only a broker: connect to a controller, or use bootstrap.servers`);
  return {
    controllerId: raft.voters.find(({ id }) => id === controllerId())?.id ?? -1,
    brokers: raft.voters.map(({ id, address }) => {
      const { host, port } = addressOf(id, caller.local) ?? address;
      return { brokerId: id, host, port, rack: null, isFenced: false };
    }),
  };
}
