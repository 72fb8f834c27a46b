import { bindHandlers, type Handler } from '../requests/handler.ts';
import { type CoordinationDependencies, handleFindCoordinator } from './find-coordinator.ts';

/** Handlers that all coordinators share. */
export function createCoordinationHandlers(dependencies: CoordinationDependencies): Handler[] {
  return bindHandlers(dependencies, [handleFindCoordinator]);
}
