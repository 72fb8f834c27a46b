import { addRaftVoter } from '#protocol/apis/add-raft-voter.ts';
import { removeRaftVoter } from '#protocol/apis/remove-raft-voter.ts';
import { alterClusterGoals, describeClusterGoals } from '#protocol/extensions/cluster-goals.ts';
import { handler } from '../../requests/handler.ts';
import type { GoalService } from './goal-runner.ts';

type GoalDependencies = { readonly goals: Pick<GoalService, 'runner'> };

const handleAlterClusterGoals = handler(
  alterClusterGoals,
  { versions: '0', access: 'alter cluster', location: 'controller', cannotPause: true },
  (request, _context, { goals }: GoalDependencies) => goals.runner.alter(request),
);

const handleDescribeClusterGoals = handler(
  describeClusterGoals,
  { versions: '0', access: 'describe cluster', location: 'controller' },
  (_request, _context, { goals }: GoalDependencies) => goals.runner.describe(),
);

const handleAddRaftVoter = handler(
  addRaftVoter,
  { versions: '0-1', access: 'alter cluster', location: 'controller' },
  (request, _context, { goals }: GoalDependencies) => goals.runner.voters.addByHand(request),
);

const handleRemoveRaftVoter = handler(
  removeRaftVoter,
  { versions: '0', access: 'alter cluster', location: 'controller' },
  (request, _context, { goals }: GoalDependencies) => goals.runner.voters.removeByHand(request),
);

export const goalHandlers = [handleAlterClusterGoals, handleDescribeClusterGoals, handleAddRaftVoter, handleRemoveRaftVoter];
