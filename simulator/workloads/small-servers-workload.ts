import { type Address, sleep } from '#platform';
import { awaitLater } from '#util';
import { HealthyClusterChecker } from '../checkers/healthy-cluster.ts';
import { RecordHistory } from '../checkers/record-history.ts';
import { ReplicationFactorModel } from '../checkers/replication-factors.ts';
import { RetirementChecker } from '../checkers/retirements.ts';
import type { RunningCheckers } from '../checkers/running-checkers.ts';
import { GoalOperator } from '../clients/goal-operator.ts';
import { IdempotentProducer } from '../clients/idempotent-producer.ts';
import { NonIdempotentProducer } from '../clients/plain-producer.ts';
import { RandomReader } from '../clients/random-reader.ts';
import { RoutineOperator } from '../clients/routine-operator.ts';
import type { SimulatedClient } from '../clients/simulated-client.ts';
import { createTopicWithRetries } from '../clients/topic-requests.ts';
import { defaultRequestTimeoutMs, WideProducer } from '../clients/wide-producer.ts';
import type { ClientPlan, DiskPause } from '../plan/plan.ts';
import { SmallServers } from '../small-server.ts';
import type { RunningWorkload, WorkloadContext } from './running-workload.ts';

const quietIntervalMs = 100;
/** Ends a hang. A rolling restart needs about ten fsyncs per partition and broker, which takes minutes with 1,000 partitions. */
const choreTimeoutMs = 1_800_000;
const pauseAfterChoreMs = 1000;
/** Clients keep writing for this long after the last pause of a disk, while its leaders move. */
const recoveryMs = 5000;

/**
 * The small-servers workload: an operator does ordinary work on slow hosts, while clients write. Nothing fails (L9), but disks may pause. No
 * acknowledged record is lost (P15).
 */
export class SmallServersWorkload implements RunningWorkload {
  readonly counts: Record<string, number> = {};
  readonly #context: WorkloadContext;
  readonly #history: RecordHistory;
  readonly #servers: SmallServers;
  readonly #checker: HealthyClusterChecker;
  readonly #operator: RoutineOperator;
  readonly #producers: readonly WideProducer[];
  readonly #verifier: SimulatedClient;
  readonly #replays: Promise<void>[] = [];
  #isQuietTopicServed = false;
  #pausesEndAtMs = 0;

  constructor(context: WorkloadContext, checkers: RunningCheckers) {
    this.#context = context;
    const { cluster, plan, timeline } = context;
    const count = (what: string) => this.#count(what);
    this.#history = new RecordHistory({ committed: checkers.committed });
    this.#servers = new SmallServers(cluster, plan.configuration.smallServer!);
    this.#checker = new HealthyClusterChecker(cluster, count);
    const [replicationFactors, retirements] = [new ReplicationFactorModel(), new RetirementChecker(cluster, count)];
    checkers.images.add(this.#checker, replicationFactors, retirements);
    checkers.observers.push(this.#servers, this.#checker);
    const client = context.client('routine-operator', { usesPrivateApis: true });
    const note = (what: string) => timeline.note(`> ${what}`);
    const goals = new GoalOperator({ client, cluster, replicationFactors, retirements, image: () => checkers.images.latest, note });
    const startReplay = (topic: string) => this.#startReplay(topic);
    const expectStop = (name: string) => this.#checker.expectStop(name);
    this.#operator = new RoutineOperator({ client, cluster, goals, expectStop, startReplay });
    this.#producers = plan.workload.clients.map((each) => this.#createProducer(each));
    this.#verifier = context.client('verifier', { staysToTheEnd: true });
  }

  get acknowledgedCount(): number {
    return this.#history.acknowledgedCount;
  }

  get readCount(): number {
    return this.#history.readCount;
  }

  get maxima(): Record<string, number> {
    return {
      'ms was the longest wait of the quiet topic': this.#checker.longestQuietWaitMs,
      'ms was the longest clean stop': this.#operator.longestStopMs,
    };
  }

  start(): readonly Promise<void>[] {
    return [this.#writeToQuietTopic(), ...this.#producers.map((producer) => producer.run(this.#operator.partitionCounts))];
  }

  faultsEnded(): void {}

  /** Runs the operator's steps. They are not part of the phase with faults, because that has a fixed length. */
  async waitUntilStable(): Promise<void> {
    const { cluster, plan, timeline, waitForCondition, waitForPromise, runForMs } = this.#context;
    await waitForCondition('L2', 'the quiet topic is not served', () => this.#isQuietTopicServed);
    for (const chore of plan.workload.chores ?? []) {
      if (chore.kind === 'pause-disks') {
        this.#schedulePause(chore.afterMs, chore);
        continue;
      }
      timeline.note(`> the operator starts ${JSON.stringify(chore)}`);
      this.#count(`steps of kind ${chore.kind}`);
      const work = this.#operator.perform(chore).then(() => this.#waitForFirstWrites());
      await waitForPromise(work, 'L2', `the step ${chore.kind}, or the first writes after it, did not finish`, choreTimeoutMs);
      await runForMs(pauseAfterChoreMs);
    }
    if (this.#pausesEndAtMs > 0) await runForMs(Math.max(0, this.#pausesEndAtMs - cluster.world.nowMs) + recoveryMs);
    await waitForPromise(Promise.all(this.#replays), 'L2', 'a replay did not finish', choreTimeoutMs);
    this.#servers.endLimits();
  }

  async verifyResults(): Promise<void> {
    this.#checker.checkFinal();
    const topics = this.#context.cluster.latestImage!.topics.all();
    for (const { name } of topics)
      await this.#context.waitForPromise(this.#readTopic(this.#verifier, name, 'final'), 'L2', `${name} cannot be read`, choreTimeoutMs);
  }

  #schedulePause(afterMs: number, pause: DiskPause): void {
    const { cluster, timeline } = this.#context;
    this.#pausesEndAtMs = Math.max(this.#pausesEndAtMs, cluster.world.nowMs + afterMs + pause.forMs);
    cluster.world.after(afterMs, () => {
      timeline.note(`> the disks of ${this.#servers.pauseDisks(pause).join(', ')} pause for ${pause.forMs} ms`);
      this.#count(`pauses of ${pause.disks === 1 ? 'one disk' : `${pause.disks} disks`}`);
      this.#checker.expectTrouble();
    });
  }

  #createProducer({ name, kind }: ClientPlan): WideProducer {
    const client = this.#context.client(name);
    if (kind === 'idempotent') return new WideProducer(client, new IdempotentProducer(client, this.#history, false));
    return new WideProducer(client, new NonIdempotentProducer(client, this.#history, kind === 'acks-1' ? 1 : -1));
  }

  async #waitForFirstWrites(): Promise<void> {
    while (!this.#producers.every((producer) => producer.hasWrittenTo(this.#operator.partitionCounts)))
      await this.#verifier.pauseRandomly();
  }

  async #writeToQuietTopic(): Promise<void> {
    const client = this.#context.client('quiet-producer');
    const topic = this.#context.plan.workload.topics[0]!;
    const topicId = await createTopicWithRetries(client, topic);
    const producer = new NonIdempotentProducer(client, this.#history, -1);
    for (let leader: Address | undefined; !client.isStopped; await sleep(client.clock, quietIntervalMs)) {
      leader ??= (await client.findTopic(topic.name))?.partitions[0]?.leader;
      if (leader !== undefined && (await producer.write(leader, topicId, [0], defaultRequestTimeoutMs))) {
        this.#isQuietTopicServed = true;
        this.#checker.recordQuietWrite();
      } else leader = undefined;
    }
    this.#checker.endQuietWrites();
  }

  #startReplay(topic: string): void {
    for (const { name } of this.#context.cluster.running) this.#context.cluster.world.node(name).disk.evictPages();
    this.#replays.push(awaitLater(this.#readTopic(this.#context.client(`replay-${this.#replays.length}`), topic, 'replay')));
  }

  /** Reads each partition from its start, from all leaders at once. */
  async #readTopic(client: SimulatedClient, topic: string, purpose: 'replay' | 'final'): Promise<void> {
    const reader = new RandomReader(client, this.#history);
    for (let unread: Set<number> | undefined; unread?.size !== 0; await client.pauseRandomly()) {
      const found = await client.findTopic(topic);
      if (found === undefined) continue;
      const { topicId, partitions } = found;
      const left = (unread ??= new Set(partitions.keys()));
      const readFrom = async (leader: Address, led: readonly number[]) => {
        for (const partition of led) {
          const read = await reader.readAll(leader, topicId, partition);
          if (read === undefined) return;
          if (purpose === 'final') this.#history.checkFinal(topicId, partition, read.logStartOffset, read.records);
          else for (const { offset, value } of read.records) this.#history.recordRead(topicId, partition, offset, value);
          left.delete(partition);
        }
      };
      await Promise.all([...Map.groupBy(left, (each) => partitions[each]?.leader)].map(([leader, led]) => leader && readFrom(leader, led)));
    }
  }

  #count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }
}
