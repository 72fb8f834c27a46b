import type { BrokerFaults, ClusterControls } from '#http/cluster-controls.ts';
import type { Clock } from '#platform';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { SupervisedBroker, type SupervisorEvents } from './supervised-broker.ts';
import type { PlannedBroker } from './up-options.ts';

/** Creates the brokers of `up`. Users can stop, pause, slow down and isolate each broker over HTTP. */
export function superviseBrokers(
  plans: readonly PlannedBroker[],
  clock: Clock,
  events: Omit<SupervisorEvents, 'controls'>,
): SupervisedBroker[] {
  const controls: ClusterControls = {
    list: async () => new Map(brokers.map(({ plan, faults }) => [plan.id, faults])),
    change: async (id: number, changes: Partial<BrokerFaults>) => brokers.find(({ plan }) => plan.id === id)?.change(changes),
  };
  const brokers = plans.map((plan) => new SupervisedBroker(plan, clock, { ...events, controls }));
  return brokers;
}

/** Stops all brokers. @returns `code`, or an error in place of a success if a broker has failed to stop cleanly */
export async function closeBrokers(brokers: readonly SupervisedBroker[], code: ExitCode): Promise<ExitCode> {
  await Promise.all(brokers.map((broker) => broker.close()));
  return code === exitCodes.ok && brokers.some(({ hasFailedToStop }) => hasFailedToStop) ? exitCodes.failed : code;
}
