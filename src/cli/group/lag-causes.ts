import type { LagCause } from '#client';
import { quoteForShell } from '#platform/command-line.ts';

/** The next step for a cause of lag, with a command to paste if there is one. */
export function nextStepOf(groupId: string, cause: LagCause): string {
  const words = commandOf(groupId, cause);
  return words === undefined
    ? cause.nextStep
    : `${cause.nextStep} For details, run: kafka-lite-cluster ${words.map((word) => quoteForShell(word)).join(' ')}`;
}

/** None of these commands changes anything. */
function commandOf(groupId: string, { cause, topic, partition, offset, transactionalId }: LagCause): string[] | undefined {
  switch (cause) {
    case 'offline-partition':
      return ['topic', 'recover', topic!];
    case 'retention':
      return ['topic', 'describe', topic!];
    case 'open-transaction':
      return transactionalId === undefined
        ? ['transaction', 'find-hanging', `--topic=${topic}`]
        : ['transaction', 'describe', transactionalId];
    case 'blocked-rebalance':
    case 'unassigned':
    case 'rebalancing':
    case 'hot-partition':
      return ['group', 'describe', groupId, '--members'];
    case 'throttled':
      return ['quota', 'list'];
    case 'stuck':
      return ['consume', topic!, `--partition=${partition}`, `--offset=${offset}`, '--count=1'];
    default:
      return undefined;
  }
}
