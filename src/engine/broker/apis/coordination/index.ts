import { StateMemory } from '#coordinators';
import { type Clock, type Logger, LogLimiter } from '#platform';
import type { BrokerServices } from '../../assembly/services.ts';
import { Coordinators } from './coordinators.ts';
import { handleFindCoordinator } from './find-coordinator.ts';

/** Handlers that all coordinators share. */
export const coordinationHandlers = [handleFindCoordinator];

export type Coordination = ReturnType<typeof createCoordination>;

/** Creates the options that the coordinators of groups, share groups and transactions have in common. */
export function createCoordination(services: BrokerServices) {
  const { nodeId, clock, log, configs, image, settings, replicaManager, onFatalError } = services;
  const memory = services.stateMemory ?? createCoordinatorMemory(settings.memory.coordinatorBytes, clock, log);
  const coordinators = new Coordinators(replicaManager, image);
  return { nodeId, clock, log, logger: log.child({ part: 'coordinators' }), configs, image, coordinators, memory, onFatalError };
}

/** Creates the memory limit for the groups and transactions of this broker. Logs a warning when requests are refused. */
function createCoordinatorMemory(limitBytes: number, clock: Clock, log: Logger): StateMemory {
  const warnings = new LogLimiter(clock, { intervalMs: 60_000 });
  return new StateMemory(limitBytes, (usedBytes) => {
    if (!warnings.admit()) return;
    log.warn(
      { usedBytes, limitBytes },
      'refusing new groups, members and transactional ids, because their memory is used up; delete unused groups, or raise memory.max.bytes',
    );
  });
}
