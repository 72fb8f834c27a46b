import type { ResponseInput } from '#protocol';
import { describeCluster } from '#protocol/apis/describe-cluster.ts';
import { authorizedClusterOperations, operationsNotRequested } from '../requests/authorized-operations.ts';
import { handler } from '../requests/handler.ts';
import type { MembershipDependencies } from '../services.ts';
import { advertisedControllerId } from './advertised-controller.ts';

const brokerEndpointType = 1;
const controllerEndpointType = 2;

/** DescribeCluster: returns the cluster id, the controller and the brokers. */
export const handleDescribeCluster = handler(
  describeCluster,
  { versions: '0-2', access: 'anyone', beforeFormed: true },
  (request, { caller }, dependencies: MembershipDependencies): ResponseInput<typeof describeCluster> => {
    if (request.endpointType !== brokerEndpointType && request.endpointType !== controllerEndpointType) {
      return {
        throttleTimeMs: 0,
        errorCode: 'UNSUPPORTED_ENDPOINT_TYPE',
        errorMessage: `endpoint type ${request.endpointType} is unknown: use 1 for brokers or 2 for controllers`,
        clusterId: '',
        brokers: [],
      };
    }
    return {
      throttleTimeMs: 0,
      errorCode: 'NONE',
      errorMessage: null,
      endpointType: request.endpointType,
      clusterId: dependencies.clusterId() ?? '',
      controllerId: advertisedControllerId(dependencies),
      brokers: dependencies
        .image()
        .brokers.all()
        .filter(({ fenced }) => !fenced || request.includeFencedBrokers)
        .flatMap(({ id, rack, fenced }) => {
          const address = dependencies.addressOf(id, caller.local);
          return address === undefined ? [] : [{ brokerId: id, host: address.host, port: address.port, rack, isFenced: fenced }];
        }),
      clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
        ? authorizedClusterOperations(caller)
        : operationsNotRequested,
    };
  },
);
