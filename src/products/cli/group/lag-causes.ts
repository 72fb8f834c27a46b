import type { LagCause } from '#client';
import { commandLine } from '#util';

/** Returns advice on what to do about a cause of lag, with a command to paste if one applies. */
export function nextStepOf(groupId: string, cause: LagCause): string {
  const command = commandOf(groupId, cause);
  return command === undefined ? cause.nextStep : `${cause.nextStep} For details, run: ${command}`;
}

/** The command to suggest for a cause of lag. All of these commands are read-only. */
function commandOf(groupId: string, { cause, topic, partition, offset, transactionalId }: LagCause): string | undefined {
  switch (cause) {
    case 'offline-partition':
      return commandLine`topic recover ${topic!}`;
    case 'retention':
      return commandLine`topic describe ${topic!}`;
    case 'open-transaction':
      return transactionalId === undefined
        ? commandLine`transaction find-hanging --topic=${topic!}`
        : commandLine`transaction describe ${transactionalId}`;
    case 'blocked-rebalance':
    case 'unassigned':
    case 'rebalancing':
    case 'hot-partition':
      return commandLine`group describe ${groupId} --members`;
    case 'throttled':
      return commandLine`quota list`;
    case 'stuck':
      return commandLine`consume ${topic!} --partition=${partition!} --offset=${offset!} --count=1`;
    default:
      return undefined;
  }
}
