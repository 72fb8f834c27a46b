import { bindHandlers, type Handler } from '../requests/handler.ts';
import type { MembershipDependencies } from './dependencies.ts';
import { handleDescribeCluster } from './describe-cluster.ts';
import { raftHandlers } from './raft.ts';

/** Handlers of the metadata quorum and of the list of brokers. */
export function createMembershipHandlers(dependencies: MembershipDependencies): Handler[] {
  return bindHandlers(dependencies, [handleDescribeCluster, ...raftHandlers]);
}
