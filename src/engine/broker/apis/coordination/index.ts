import { StateMemory } from '#coordinators';
import { type Clock, type Logger, LogLimiter } from '#platform';
import type { CommonDependencies } from '../../requests/handler.ts';
import type { Coordinators } from './coordinators.ts';
import { handleFindCoordinator } from './find-coordinator.ts';

/** Handlers that all coordinators share. */
export const coordinationHandlers = [handleFindCoordinator];

/** The options that the coordinators of groups, share groups and transactions have in common. */
export interface Coordination extends CommonDependencies {
  readonly logger: Logger;
  readonly coordinators: Coordinators;
  readonly memory: StateMemory;
  readonly onFatalError: ((error: unknown) => void) | undefined;
}

/** Creates the memory limit for the groups and transactions of this broker. Logs a warning when requests are refused. */
export function createCoordinatorMemory(limitBytes: number, clock: Clock, log: Logger): StateMemory {
  const warnings = new LogLimiter(clock, { intervalMs: 60_000 });
  return new StateMemory(limitBytes, (usedBytes) => {
    if (!warnings.admit()) return;
    log.warn(
      { usedBytes, limitBytes },
      'refusing new groups, members and transactional ids, because their memory is used up; delete unused groups, or raise memory.max.bytes',
    );
  });
}
