/**
 * Handles restarts of the whole cluster. If all brokers stop or start at about the same time, the controller fences or unfences them in one
 * batch. Otherwise, each broker would cause another leader and ISR change in every partition. A restart with thousands of partitions would
 * then take twice as long.
 */
import type { BrokerImage } from '../image/image.ts';
import type { JoiningBroker } from './fencing.ts';
import type { ControllerState } from './state.ts';

/**
 * Minimum number of partitions for which the controller waits for other brokers to stop or start. In a smaller cluster, waiting would take
 * longer than the partition changes that it avoids.
 */
const minPartitions = 1000;
/** Maximum time that a stopping broker waits for the others to stop too. */
const maxStopWaitMs = 150;
/** Maximum time for which a new controller delays unfencing while other brokers are still starting. */
const maxStartWaitMs = 1000;

/** Returns all unfenced brokers if all of them have requested a controlled shutdown. Returns undefined if some brokers keep running. */
export function findStoppingBrokers({ image, sessions }: ControllerState, now: number): readonly BrokerImage[] | undefined {
  const unfenced = image.brokers.all().filter(({ fenced }) => !fenced);
  return unfenced.every(({ id, epoch }) => sessions.intentOf(id, epoch, now).stopping) ? unfenced : undefined;
}

/** Whether to delay a broker's controlled shutdown, because the other brokers may be about to shut down too. */
export function waitsForStoppingBrokers(state: ControllerState, { id }: BrokerImage, now: number): boolean {
  return now - state.sessions.stoppingSince(id)! < maxStopWaitMs && hasManyPartitions(state);
}

/** Finds all brokers that can be unfenced. */
export function findJoiningBrokers(state: ControllerState, now: number): readonly JoiningBroker[] {
  const { image, sessions } = state;
  return image.brokers.all().flatMap((broker) => {
    const { joining } = sessions.intentOf(broker.id, broker.epoch, now);
    const isReady =
      broker.fenced && joining !== undefined && sessions.metadataOffset(broker.id, broker.epoch) >= state.offsetToUnfence(broker.id);
    return isReady ? [{ broker, cordoned: joining.cordoned }] : [];
  });
}

/**
 * Whether the controller should delay unfencing brokers. True if no broker is running yet, and some brokers are probably still starting.
 * With few partitions, the controller waits only for brokers that have registered again.
 */
export function waitsForStartingBrokers(state: ControllerState, now: number): boolean {
  const { image, sessions } = state;
  if (now - state.startedAt >= maxStartWaitMs || state.replicaCounts.partitionCount === 0) return false;
  // After a crash of the whole cluster, the brokers are still unfenced in the metadata, but send no heartbeats.
  const isSilent = ({ id, epoch }: BrokerImage) => sessions.metadataOffset(id, epoch) < 0n;
  const isAwaited = ({ id, epoch, fenced, inControlledShutdown }: BrokerImage) => {
    if (sessions.isAboutToBeUnfenced(id, epoch, now)) return false;
    const hasSession = sessions.isLive(id, epoch, now);
    return hasManyPartitions(state) ? hasSession || inControlledShutdown : fenced && hasSession;
  };
  const brokers = image.brokers.all();
  return brokers.every((broker) => broker.fenced || isSilent(broker)) && brokers.some(isAwaited);
}

function hasManyPartitions({ replicaCounts }: ControllerState): boolean {
  return replicaCounts.partitionCount >= minPartitions;
}
