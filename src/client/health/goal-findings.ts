import { findLayoutWarnings, type Layout } from '#metadata';
import { formatBrokerIds, pluralize } from '#notation';
import type { GoalProgress } from '../admin/goals.ts';
import type { Finding } from './finding.ts';

/** The open goals of a cluster. */
export type OpenGoals = Pick<GoalProgress, 'retiring' | 'balance' | 'replicationFactors' | 'remainingMoves' | 'obstacles'>;

/** Reports replicas that share a rack, and an unbalanced cluster. */
export function layoutFindings(layout: Layout): Finding[] {
  return findLayoutWarnings(layout).map(({ kind, problem, advice }) => ({
    what: kind === 'shared-rack' ? 'Racks' : 'Balance',
    level: 'warn',
    seen: problem,
    advice,
    kafkaAdvice: 'Move replicas with kafka-reassign-partitions.sh.',
  }));
}

/** Reports the goals that the controller works on, and warns about each obstacle. The message of an obstacle contains its fix. */
export function goalFindings({ retiring, balance, replicationFactors, remainingMoves, obstacles }: OpenGoals): Finding[] {
  const goals = [
    ...(retiring.length > 0 ? [`retire ${formatBrokerIds(retiring)}`] : []),
    ...(balance ? ['balance the cluster'] : []),
    ...(replicationFactors.length > 0 ? [`change the replication factor of ${pluralize(replicationFactors.length, 'topic')}`] : []),
  ].join(', ');
  if (goals === '') return [];
  if (obstacles.length === 0) return [{ what: 'Goals', level: 'ok', seen: `${goals}; ${pluralize(remainingMoves, 'move')} left` }];
  return [{ what: 'Blocked goals', level: 'warn', seen: goals, advice: obstacles.map(({ message }) => message).join(' ') }];
}
