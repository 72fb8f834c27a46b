/** Turns the writes of the test's own client into input, like that of `produce`. The option `inputs` names their topics. */
import type { InterceptedRequest, Outcome } from '#broker';
import { lookUpTopic } from '#client';
import type { PlacedRecords } from '#embed/explorer-interface.ts';
import { leaderOf } from '#embed/explorer-interface.ts';
import { batchesIn } from '#protocol';
import type { ProduceRequest, ProduceResponse } from '#protocol/apis/produce.ts';
import type { Stage } from '../faults/stage.ts';
import { whenServed } from './intercept.ts';

type TopicData = ProduceRequest['topicData'][number];

/**
 * Acknowledges the test's writes at once, and lets the fault decide when the services get the records. Holding a request instead would also
 * block the services, if they share the test's producer, as with Spring's KafkaTemplate.
 */
export class OwnInput {
  readonly #stage: Stage;
  readonly #topics: readonly string[];
  readonly #feed: (input: PlacedRecords) => Promise<unknown>;
  /** The offset that the next acknowledgement names, by `topic-partition`. */
  readonly #offsets = new Map<string, bigint>();
  #feeding: Promise<unknown> = Promise.resolve();

  /** @param feed writes records through the hooks of the fault */
  constructor(stage: Stage, topics: readonly string[], feed: (input: PlacedRecords) => Promise<unknown>) {
    this.#stage = stage;
    this.#topics = topics;
    this.#feed = feed;
  }

  /** Resolves when the acknowledged records are written. Later input must not overtake them. */
  get written(): Promise<unknown> {
    return this.#feeding;
  }

  /** @param serveOthers handles a request without the test's records */
  intercept(received: InterceptedRequest, serveOthers: (received: InterceptedRequest) => Outcome): Outcome {
    if (received.api.name !== 'Produce') return serveOthers(received);
    const { cluster, story, trace } = this.#stage;
    const request = received.request as ProduceRequest;
    const isOwn = (data: TopicData) => this.#topics.includes(trace.topicOf(data)) && cluster.image.topics.byName(trace.topicOf(data));
    const own = request.topicData.filter(isOwn);
    if (own.length === 0) return serveOthers(received);
    if (request.transactionalId !== null) {
      // Whether the records count is decided later, so the explorer cannot write them in the test's place.
      story.fail(
        'test',
        new Error(`A client writes to ${trace.topicOf(own[0]!)} in a transaction, which the option inputs does not support.`),
      );
      return received.serve();
    }
    const responses = own.map((data) => this.#accept(data));
    const rest = { ...request, topicData: request.topicData.filter((data) => !own.includes(data)) };
    const others = { ...received, request: rest, serve: (changed: typeof received.request = rest) => received.serve(changed) };
    return whenServed(rest.topicData.length === 0 ? others.serve() : serveOthers(others), (response) => ({
      ...response,
      responses: [...(response as ProduceResponse).responses, ...responses],
    }));
  }

  #accept(data: TopicData): object {
    const { cluster, progress, trace } = this.#stage;
    const name = trace.topicOf(data);
    const records = data.partitionData.flatMap(({ index, records: bytes }) => decodeRecords(index, bytes));
    const earlier = this.#feeding;
    this.#feeding = progress.play(() => earlier.then(async () => this.#feed({ topic: (await lookUpTopic(cluster, name))!, records })));
    const partitionResponses = data.partitionData.map(({ index }) => {
      const baseOffset = this.#offsets.get(`${name}-${index}`) ?? leaderOf(cluster, name, index).log.logEndOffset;
      this.#offsets.set(`${name}-${index}`, baseOffset + BigInt(records.filter(({ partition }) => partition === index).length));
      return { index, errorCode: 'NONE', baseOffset, recordErrors: [] };
    });
    return { name, topicId: data.topicId, partitionResponses };
  }
}

function decodeRecords(partition: number, bytes: Buffer | null): PlacedRecords['records'] {
  // Copy the bytes, because the broker reuses the memory of a request.
  return [...batchesIn(Buffer.from(bytes ?? ''))].flatMap((batch) =>
    Array.from(batch.records(), ({ key, value, headers, timestamp }) => ({ partition, key, value, headers, timestamp })),
  );
}
