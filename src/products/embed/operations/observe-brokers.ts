import type { Clock } from '#platform';
import type { BrokerHooks, ClusterBroker } from '../brokers/embedded-broker.ts';
import { ClientActivity } from '../faults/client-activity.ts';
import { FaultInjector } from '../faults/fault-injector.ts';
import { EmptiedTopics } from './topics/emptied-topics.ts';
import { UntouchedTopics } from './topics/untouched-topics.ts';

/** The parts of a test cluster that must see all requests, from the first start of its brokers. */
export interface Observers {
  readonly faults: FaultInjector;
  readonly clients: ClientActivity;
  readonly emptied: EmptiedTopics;
  readonly untouched: UntouchedTopics;
}

/** Creates the observers of a cluster. Call `hooksOf` for each start of a broker, and add the result to its options. */
export function observeBrokers(clock: Clock, brokers: () => readonly ClusterBroker[]): Observers & { hooksOf(id: number): BrokerHooks } {
  const nameOf = (topicId: string): string | undefined =>
    brokers()
      .map(({ cluster }) => cluster?.metadata.topics.byId(topicId)?.name)
      .find(Boolean);
  const clients = new ClientActivity(clock, nameOf);
  const faults = new FaultInjector({
    clock,
    clients,
    nameOf,
    topicNames: (broker) =>
      (
        brokers()
          .find(({ id }) => id === broker)
          ?.cluster?.metadata.topics.all() ?? []
      ).map(({ name }) => name),
    isBroker: (clientId) => brokers().some(({ id }) => clientId === `broker-${id}`),
  });
  const emptied = new EmptiedTopics();
  const hooksOf = (id: number): BrokerHooks => ({
    intercept: faults.createInterceptor(id),
    firstOffsetOf: emptied.firstOffsetOf,
    onClientProblem: (text) => clients.noteError(text),
  });
  return { faults, clients, emptied, untouched: new UntouchedTopics(), hooksOf };
}
