import type { SeededRandom } from '#platform';
import type { ClientContext, RunningClient } from '../../../support/load/client-loop.ts';
import { startOwnProducer } from '../../../support/load/own-producer.ts';
import { startFollowingReader, startRandomReader } from '../../../support/load/own-reader.ts';
import { startHttpProducer } from './http-producer.ts';
import { startHttpReader } from './http-reader.ts';
import { startKafkajsProducer } from './kafkajs-producer.ts';
import { startPlatformaticProducer } from './platformatic-producer.ts';
import { startPlatformaticReader } from './platformatic-reader.ts';

type StartClient = (name: string, context: ClientContext) => RunningClient;

/** Clients that use the Kafka protocol, by name. Two thirds of the producers are third-party libraries. */
const kafkaClients: readonly [string, StartClient][] = [
  ['own-1', startOwnProducer],
  ['own-2', startOwnProducer],
  ['kafkajs-1', startKafkajsProducer],
  ['kafkajs-2', startKafkajsProducer],
  ['platformatic-1', startPlatformaticProducer],
  ['platformatic-2', startPlatformaticProducer],
  ['follow-1', startFollowingReader],
  ['follow-2', startFollowingReader],
  ['follow-platformatic', startPlatformaticReader],
  ['anywhere-1', startRandomReader],
  ['anywhere-2', startRandomReader],
];
const httpClients: readonly [string, StartClient][] = [
  ['http-1', startHttpProducer],
  ['http-2', startHttpProducer],
  ['http-3', startHttpProducer],
  ['http-4', startHttpProducer],
  ['consume-1', startHttpReader],
  ['consume-2', startHttpReader],
];

/** Starts all clients. HTTP clients are left out if the cluster has no HTTP API. */
export function startWorkload(common: Omit<ClientContext, 'random'>, hasHttp: boolean, random: SeededRandom): RunningClient[] {
  const starts = hasHttp ? [...kafkaClients, ...httpClients] : kafkaClients;
  return starts.map(([name, start]) => start(name, { ...common, random: random.fork(name) }));
}

/** The kinds of producers. The name of each producer starts with its kind. */
export const producerKinds = ['own', 'kafkajs', 'platformatic', 'http', 'aiokafka', 'sarama'] as const;
