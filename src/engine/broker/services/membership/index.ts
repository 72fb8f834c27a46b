import { compareClusters } from '#protocol/extensions/compare-clusters.ts';
import { handler } from '../../requests/handler.ts';
import type { MembershipDependencies } from './dependencies.ts';
import { handleDescribeCluster } from './describe-cluster.ts';
import { raftHandlers } from './raft.ts';

const handleCompareClusters = handler(
  compareClusters,
  { versions: '0', access: 'broker', sender: ({ sender }) => sender.id, beforeFormed: true },
  (request, _context, { startup }: MembershipDependencies) => startup.respond(request),
);

/** Handlers of DescribeCluster, CompareClusters and the Raft requests. */
export const membershipHandlers = [handleDescribeCluster, handleCompareClusters, ...raftHandlers];
