import { FakeCluster, idOf, type Sent } from '#client/testing.ts';
import { SeededRandom } from '#platform';
import type { ErrorName } from '#protocol';
import type { ShareFetchRequest } from '#protocol/apis/share-fetch.ts';
import { History } from '../history/index.ts';
import { ShareWorkers } from './share-workers.ts';

const topicId = idOf('jobs');

/** The topic `jobs` with one record on broker 1. The broker delivers the record until a member has accepted it. */
export class FakeQueue {
  readonly cluster = new FakeCluster();
  /** Errors for the next requests of an API. Each is used once. */
  readonly errors: { readonly api: string; readonly errorCode: ErrorName; readonly errorMessage: string }[] = [];
  #isAccepted = false;

  constructor() {
    this.cluster.addTopic('jobs', 1);
    this.cluster.append('jobs', 0, { records: [{ value: 'job', timestamp: 0 }] });
    this.cluster.intercept = (sent) => this.#respond(sent);
  }

  async startWorker(): Promise<ShareWorkers> {
    const group = { topic: 'jobs', groupId: 'workers', workers: 1 };
    const workers = new ShareWorkers({ cluster: this.cluster, history: new History(), random: new SeededRandom(1), ...group });
    await workers.start();
    return workers;
  }

  #respond({ api, request }: Sent): unknown {
    if (api === 'ShareGroupHeartbeat') return { errorCode: 'NONE', assignment: { topicPartitions: [{ topicId, partitions: [0] }] } };
    if (api === 'IncrementalAlterConfigs') return { responses: [{ errorCode: 'NONE' }] };
    if (api !== 'ShareFetch' && api !== 'ShareAcknowledge') return undefined;
    if (api === 'ShareFetch' && (request as ShareFetchRequest).shareSessionEpoch === -1) return responseWith({});
    if (this.errors[0]?.api === api) return responseWith(this.errors.shift()!);
    if (api === 'ShareAcknowledge') this.#isAccepted = true;
    if (this.#isAccepted) return responseWith({});
    // Workers never release the second delivery of a record.
    const acquiredRecords = [{ firstOffset: 0n, lastOffset: 0n, deliveryCount: 2 }];
    return responseWith({ records: this.cluster.topics.get('jobs')![0]!.batches[0], acquiredRecords });
  }
}

function responseWith(fields: object): object {
  const partition = { partitionIndex: 0, errorCode: 'NONE', records: null, acquiredRecords: [], ...fields };
  return { errorCode: 'NONE', responses: [{ topicId, partitions: [partition] }] };
}
