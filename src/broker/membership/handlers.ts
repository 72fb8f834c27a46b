import { compareClusters } from '#protocol/extensions/compare-clusters.ts';
import { bindHandlers, type Handler, handler } from '../requests/handler.ts';
import type { MembershipDependencies } from './dependencies.ts';
import { handleDescribeCluster } from './describe-cluster.ts';
import { raftHandlers } from './raft.ts';

const handleCompareClusters = handler(
  compareClusters,
  { versions: '0', access: 'broker', sender: ({ sender }) => sender.id, beforeFormed: true },
  (request, _context, { identityCheck }: MembershipDependencies) => identityCheck.respond(request),
);

/** Handlers of the metadata quorum and of the list of brokers. */
export function createMembershipHandlers(dependencies: MembershipDependencies): Handler[] {
  return bindHandlers(dependencies, [handleDescribeCluster, handleCompareClusters, ...raftHandlers]);
}
