import { type Clock, type Logger, SeededRandom, silentLogger } from '#platform';
import { KafkaError } from '#protocol';
import type { CommittedRecords } from '#raft';
import { SimulatedWorld, simulatedPlatform } from '#simulated';
import { EffectiveConfigs } from '../configs/effective-configs.ts';
import { MetadataLoader } from '../loader.ts';
import { brokerHeartbeatApi } from './broker-heartbeat.ts';
import { ControllerService, type MetadataLog } from './controller-service.ts';
import { createTopicsApi } from './create-topics.ts';
import { brokerRegistrationApi } from './register-broker.ts';
import { createRegistration, createTopicRequest } from './testing.ts';

/** A simulated metadata log without replication. Tests decide when its records are committed. */
class FakeLog implements MetadataLog {
  readonly clusterId = 'a-cluster';
  readonly batches: CommittedRecords[] = [];
  leaderEpoch = 1;
  logEndOffset = 0n;
  #committed = 0;

  append(leaderEpoch: number, records: readonly Buffer[]): bigint {
    if (leaderEpoch !== this.leaderEpoch) throw new KafkaError('NOT_CONTROLLER');
    const baseOffset = this.logEndOffset;
    this.logEndOffset += BigInt(records.length);
    const listed = records.map((value, index) => ({ offset: baseOffset + BigInt(index), value }));
    this.batches.push({ baseOffset, lastOffset: this.logEndOffset - 1n, leaderEpoch, appendTimestamp: 0, records: listed });
    return this.logEndOffset - 1n;
  }

  /** Commits all appended records. */
  commit(to: (batch: CommittedRecords) => void): void {
    while (this.#committed < this.batches.length) to(this.batches[this.#committed++]!);
  }

  /** Removes uncommitted records, as happens when another node is elected leader. */
  truncate(): void {
    this.batches.length = this.#committed;
    this.logEndOffset = (this.batches.at(-1)?.lastOffset ?? -1n) + 1n;
  }
}

export class TestService {
  readonly world = new SimulatedWorld({ seed: 1 });
  readonly clock: Clock;
  readonly log = new FakeLog();
  readonly loader: MetadataLoader;
  readonly service: ControllerService;

  constructor(options: { expectedBrokers?: number; log?: Logger; hasQuorum?: () => boolean } = {}) {
    const { clock } = simulatedPlatform(this.world, 'one');
    this.clock = clock;
    this.loader = new MetadataLoader({ clock: this.clock, log: silentLogger });
    this.service = new ControllerService({
      nodeId: 1,
      clock: this.clock,
      random: new SeededRandom(1),
      log: silentLogger,
      configs: new EffectiveConfigs({ nodeId: 1 }),
      loader: this.loader,
      metadataLog: this.log,
      ...options,
    });
  }

  async lead(): Promise<this> {
    this.service.handleLeaderChange({ leaderId: 1, leaderEpoch: this.log.leaderEpoch });
    await runMicrotasks();
    this.commit();
    return this;
  }

  commit(): void {
    this.log.commit((batch) => {
      this.loader.handleCommit(batch);
      this.service.handleCommit(batch);
    });
  }

  /** Commits the records of a request and waits for its response. */
  async commitAndWait<T>(promise: Promise<T>): Promise<T> {
    await runMicrotasks();
    this.commit();
    return promise;
  }

  heartbeat(brokerId: number, currentMetadataOffset = this.loader.image.offset, changes = {}) {
    const brokerEpoch = this.loader.image.brokers.get(brokerId)?.epoch ?? -1n;
    const request = {
      brokerId,
      brokerEpoch,
      currentMetadataOffset,
      wantFence: false,
      wantShutDown: false,
      offlineLogDirs: [],
      cordonedLogDirs: null,
      mayVote: true,
      logPositions: [],
      damageChanges: [],
      typicalSyncMs: -1,
      unreachableLeaders: [],
      releases: [],
      sequence: 0n,
      ...changes,
    };
    return responseOrError(this.service.handle(brokerHeartbeatApi, request, 2));
  }

  async startBrokers(...ids: readonly number[]): Promise<this> {
    for (const id of ids) {
      await this.commitAndWait(responseOrError(this.service.handle(brokerRegistrationApi, createRegistration(id), 4)));
      await this.commitAndWait(this.heartbeat(id));
    }
    return this;
  }

  createTopic(name: string, timeoutMs = 5000) {
    return this.service.handle(createTopicsApi, { topics: [createTopicRequest(name)], timeoutMs, validateOnly: false }, 7);
  }
}

/** Waits for the response to a broker. Converts a thrown KafkaError to a response with its error code, as the request dispatcher does. */
export async function responseOrError<T>(response: Promise<T>): Promise<T> {
  return response.catch((error: unknown) => {
    if (!(error instanceof KafkaError)) throw error;
    return { errorCode: error.errorName } as T;
  });
}

/** Runs all pending microtasks. */
export async function runMicrotasks(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await Promise.resolve();
}

/** Observes whether a promise is pending, resolved or rejected. */
export function observePromise<T>(promise: Promise<T>): { state: 'pending' | 'resolved' | 'rejected'; value?: T; error?: KafkaError } {
  const seen: ReturnType<typeof observePromise<T>> = { state: 'pending' };
  promise.then(
    (value) => Object.assign(seen, { state: 'resolved', value }),
    (error: unknown) => Object.assign(seen, { state: 'rejected', error }),
  );
  return seen;
}
