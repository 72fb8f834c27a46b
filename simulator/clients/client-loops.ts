import type { RecordHistory } from '../checkers/record-history.ts';
import type { ClientPlan } from '../plan/plan.ts';
import { CliProducer } from './cli-producer.ts';
import { EmbeddedProducer } from './embedded-producer.ts';
import { HttpProducer, HttpReader } from './http-clients.ts';
import { IdempotentProducer } from './idempotent-producer.ts';
import { LogStartReader } from './log-start-reader.ts';
import { NonIdempotentProducer } from './plain-producer.ts';
import { RandomReader } from './random-reader.ts';
import type { SimulatedClient } from './simulated-client.ts';
import { TailReader } from './tail-reader.ts';
import type { TopicAdmin } from './topic-admin.ts';

/** Gives about 400 KB per second. V8 hashes longer strings than 16,383 characters only by their length, which slows the checkers down. */
const maxBulkPaddingBytes = 12_000;

/** Runs a client of the records or storage workload until it is stopped. */
export function runRecordsClient(
  { kind }: ClientPlan,
  client: SimulatedClient,
  history: RecordHistory,
  { admin, mayLose }: { admin: TopicAdmin; mayLose: boolean },
): Promise<void> {
  const usable = () => admin.usableTopics();
  // These clients send topic names instead of topic ids.
  // If a topic were deleted and recreated, records for the deleted topic could end up in the new topic.
  const lasting = () => admin.permanentTopics();
  switch (kind) {
    case 'idempotent':
      return new IdempotentProducer(client, history, mayLose).run(usable);
    case 'idempotent-bulk':
      return new IdempotentProducer(client, history, mayLose, maxBulkPaddingBytes).run(usable);
    case 'log-start-reader':
      return new LogStartReader(client, history).run(usable);
    case 'acks-all':
      return new NonIdempotentProducer(client, history, -1).run(usable);
    case 'acks-1':
      return new NonIdempotentProducer(client, history, 1).run(usable);
    case 'acks-0':
      return new NonIdempotentProducer(client, history, 0).run(usable);
    case 'follower':
      return new TailReader(client, history, mayLose).run(usable);
    case 'looker':
      return new RandomReader(client, history).run(usable);
    case 'http-producer':
      return new HttpProducer(client, history).run(lasting);
    case 'embedded-producer':
      return new EmbeddedProducer(client, history).run(lasting);
    case 'cli-producer':
      return new CliProducer(client, history).run(usable);
    case 'http-reader':
      return new HttpReader(client, history).run(lasting);
    default:
      throw new Error(`the records workload has no client of kind ${kind}`);
  }
}
