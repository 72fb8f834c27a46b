import type { MetadataImage } from '#metadata';
import { type Address, sleep } from '#platform';
import type { ErrorName, RequestInput, ResponseOf } from '#protocol';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { alterClusterGoals, describeClusterGoals } from '#protocol/extensions/cluster-goals.ts';
import { brokerIdsOf } from '../checkers/replica-lists.ts';
import type { Outcome, ReplicationFactorModel } from '../checkers/replication-factors.ts';
import type { RetirementChecker } from '../checkers/retirements.ts';
import type { Operation } from '../plan/plan.ts';
import type { SimulatedCluster, SimulatedHost } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';
import type { SimulatedClient } from './simulated-client.ts';

type OperationOf<K extends Operation['kind']> = Extract<Operation, { kind: K }>;
type Goals = ResponseOf<typeof describeClusterGoals>;

export interface GoalOperatorOptions {
  readonly client: SimulatedClient;
  readonly cluster: SimulatedCluster;
  readonly replicationFactors: ReplicationFactorModel;
  readonly retirements: RetirementChecker;
  /** The newest metadata that any broker has ever had. */
  image(): MetadataImage | undefined;
  /** Writes to the timeline. Counts the event if it has a `kind`. */
  note(what: string, kind?: string): void;
}

interface Answer {
  readonly errorCode: ErrorName;
  /** True if an earlier attempt got no response. It may still reach the controller, even after later requests. */
  readonly mayArriveLate: boolean;
}

const brokerResourceType = 4;
/** After the faults, the operator raises a throttle with which the remaining copies would take longer than this. */
const maxThrottledSeconds = 20n;
const retriableErrors: readonly ErrorName[] = ['NOT_CONTROLLER', 'BROKER_NOT_AVAILABLE', 'REQUEST_TIMED_OUT', 'KAFKA_STORAGE_ERROR'];

/**
 * The operator of the operations workload. It starts and stops brokers, and gives goals to the controller. It never moves a replica or
 * changes a voter itself, and it repeats a request only if the controller asks for it, or does not respond.
 */
export class GoalOperator {
  /** The brokers whose retirement the controller has accepted. */
  readonly mustRetire = new Set<number>();
  /** The values that controller.quorum.target.voters may have. */
  targetVoters: readonly number[];
  /** The last response to DescribeClusterGoals. */
  goals: Goals | undefined;
  readonly #options: GoalOperatorOptions;
  readonly #client: SimulatedClient;
  readonly #cluster: SimulatedCluster;
  /** The brokers that DescribeClusterGoals has listed as retired. */
  readonly #retired = new Set<number>();
  /** Broker ids, topics and settings with a request that may arrive late. The operator leaves them alone, so that the result is known. */
  readonly #unsettled = new Set<number | string>();
  #cancelLatest: (() => Promise<void>) | undefined;
  #isOver = false;

  constructor(options: GoalOperatorOptions) {
    this.#options = options;
    this.#client = options.client;
    this.#cluster = options.cluster;
    this.targetVoters = [options.cluster.peers.length === 5 ? 5 : 3];
  }

  /** Runs the operations, and then watches the cluster until the client is stopped. */
  async run(operations: readonly Operation[]): Promise<void> {
    while (this.#hasJoiningBrokers) await this.#client.pauseRandomly();
    for (const operation of operations) {
      while (this.#cluster.world.nowMs + 250 < operation.atMs && !this.#isOver) await this.#watch();
      await sleep(this.#client.clock, Math.max(0, operation.atMs - this.#cluster.world.nowMs));
      if (this.#isOver) break;
      await this.perform(operation);
    }
    while (!this.#client.isStopped) await this.#watch();
  }

  /** Skips the operations that have not started. */
  stopOperations(): void {
    this.#isOver = true;
  }

  /** Waits until the controller has no goals and no moves, and all new brokers have joined. */
  async waitForGoals(): Promise<void> {
    for (;;) {
      await this.#watch();
      const { goals } = this;
      if (goals === undefined) continue;
      if (goals.remainingBytes > goals.throttledRate * maxThrottledSeconds && goals.throttledRate > 0n) {
        this.#options.note('the operator raises the throttle', 'throttles raised');
        await this.#alter({ throttledRate: goals.remainingBytes }, ['NONE']);
      }
      if (goals.balance || this.#hasJoiningBrokers) continue;
      if (goals.retiring.length + goals.replicationFactors.length + goals.runningMoves.length === 0) return;
    }
  }

  async balance(throttledRate: number): Promise<void> {
    const { errorCode } = await this.#alter({ balance: true, throttledRate: BigInt(throttledRate) }, ['NONE']);
    this.#options.note(`the operator has asked for a balance: ${errorCode}`, 'balances requested');
    this.#cancelLatest = async () => void (await this.#alter({ cancel: true, balance: true }, ['NONE']));
  }

  /** Takes one step now, and does not wait for its goal. */
  async perform(operation: Operation): Promise<void> {
    switch (operation.kind) {
      case 'add':
        return this.#add(operation);
      case 'retire':
        return this.#retire(operation);
      case 'balance':
        return this.balance(operation.throttledRate);
      case 'set-replicas':
        return this.#setReplicas(operation);
      case 'cancel':
        return this.#cancel();
      case 'set-voters':
        return this.#setVoters(operation.voters);
      case 'set-auto-balance':
        await this.#set('auto.replica.rebalance.enable', String(operation.isEnabled));
        return;
      case 'start-retired':
        return this.#startRetired();
      case 'create-internal-topic':
        await this.#client.send(this.#client.chooseBroker(), findCoordinator, { key: '', keyType: 0, coordinatorKeys: ['group'] });
    }
  }

  #add({ count, reusesId }: OperationOf<'add'>): void {
    this.#updatePeers();
    const { mayRetire } = this.#options.retirements;
    const spare = this.#cluster.members.filter(({ incarnation }) => incarnation === 0);
    const retired = this.#cluster.members.filter(
      ({ nodeId, duty }) => this.#retired.has(nodeId) && !this.#unsettled.has(nodeId) && (duty === 'off' || !this.#hasJoiningBrokers),
    );
    for (const { name, nodeId, incarnation } of (reusesId ? [...retired, ...spare] : [...spare, ...retired]).slice(0, count)) {
      this.#options.note(`the operator adds ${name}`, incarnation === 0 ? 'brokers added' : 'brokers added with a retired id');
      this.#cluster.setDuty(name, 'off');
      this.#cluster.replaceDisk(name);
      for (const ids of [this.#retired, this.mustRetire, mayRetire]) ids.delete(nodeId);
      this.#cluster.setDuty(name, 'member');
      this.#cancelLatest = undefined;
    }
  }

  async #retire({ count, includesController, isDead, consents, throttledRate }: OperationOf<'retire'>): Promise<void> {
    const { retirements, note } = this.#options;
    const hosts = this.#chooseHosts(Math.min(count, retirements.staying.length - 1), includesController);
    const retire = hosts.map(({ nodeId }) => nodeId);
    this.#cancelLatest = undefined;
    if (retire.length === 0) return;
    note(`the operator retires [${retire}]`);
    if (hosts.some(({ name }) => name === this.#cluster.controller)) note('this includes the controller', 'retirements of the controller');
    if (isDead && !this.#hasJoiningBrokers) this.#cluster.setDuty(hosts[0]!.name, 'off');
    for (const id of retire) retirements.mayRetire.add(id);
    const request = { retire, throttledRate: BigInt(throttledRate) };
    let answer = await this.#alter(request, ['NONE', 'INVALID_REPLICATION_FACTOR'], retire);
    if (answer.errorCode !== 'NONE' && consents) answer = await this.#allowFewerReplicas(request);
    if (answer.errorCode === 'NONE') {
      for (const id of retire) this.mustRetire.add(id);
      this.#cancelLatest = () => this.#cancelRetirement(hosts.filter(({ nodeId }) => !this.#unsettled.has(nodeId)));
      return;
    }
    note('the controller has refused the retirement', 'retirements refused');
    for (const { name, nodeId } of hosts) {
      if (!this.#unsettled.has(nodeId)) retirements.mayRetire.delete(nodeId);
      if (!this.#retired.has(nodeId)) this.#cluster.setDuty(name, 'member');
    }
  }

  #allowFewerReplicas(request: { retire: number[]; throttledRate?: bigint }): Promise<Answer> {
    const { retirements, replicationFactors, note } = this.#options;
    note('the operator allows fewer replicas', 'retirements with fewer replicas');
    replicationFactors.consent(() => retirements.staying.length);
    return this.#alter({ ...request, allowFewerReplicas: true }, ['NONE'], request.retire);
  }

  #chooseHosts(count: number, includesController: boolean): SimulatedHost[] {
    const free = this.#options.retirements.staying.filter((id) => !this.#unsettled.has(id)).map((id) => this.#cluster.members[id - 1]!);
    const hosts: SimulatedHost[] = [];
    while (hosts.length < count && free.length > 0) {
      const controller = includesController ? free.findIndex(({ name }) => name === this.#cluster.controller) : -1;
      hosts.push(...free.splice(controller === -1 ? this.#client.random.below(free.length) : controller, 1));
    }
    return hosts;
  }

  async #cancel(): Promise<void> {
    const cancel = this.#cancelLatest;
    this.#cancelLatest = undefined;
    if (cancel === undefined) return;
    this.#options.note('the operator cancels the latest goal', 'goals cancelled');
    await cancel();
  }

  async #cancelRetirement(hosts: readonly SimulatedHost[]): Promise<void> {
    const { mayRetire, mayReturn } = this.#options.retirements;
    const retire = hosts.map(({ nodeId }) => nodeId);
    if (retire.length === 0) return;
    for (const id of retire) mayReturn.add(id);
    this.#options.replicationFactors.cancelRetirement();
    await this.#alter({ cancel: true, retire }, ['NONE'], retire);
    for (const { name, nodeId } of hosts) {
      for (const ids of [this.#retired, this.mustRetire, mayRetire, mayReturn]) ids.delete(nodeId);
      this.#cluster.setDuty(name, 'member');
    }
  }

  async #setReplicas({ topic: named, replicationFactor, throttledRate }: OperationOf<'set-replicas'>): Promise<void> {
    const topics = (this.#options.image()?.topics.all() ?? []).filter(({ name }) => !this.#unsettled.has(name));
    this.#cancelLatest = undefined;
    if (topics.length === 0) return;
    const topic = named ?? this.#client.chooseOne(topics).name;
    const replicationFactors = [{ topic, replicationFactor }];
    this.#options.note(`the operator asks for ${replicationFactor} replicas of ${topic}`, 'replication factors requested');
    const answered = this.#options.replicationFactors.request(topic, replicationFactor);
    const expected = ['NONE', 'INVALID_REPLICATION_FACTOR', 'UNKNOWN_TOPIC_OR_PARTITION'] as const;
    const { errorCode, mayArriveLate } = await this.#alter({ replicationFactors, throttledRate: BigInt(throttledRate) }, expected, [topic]);
    const outcome: Outcome = errorCode === 'NONE' ? 'accepted' : mayArriveLate ? 'unknown' : 'refused';
    answered(outcome);
    if (mayArriveLate) this.#options.replicationFactors.request(topic, replicationFactor);
    if (outcome !== 'accepted' || mayArriveLate) return;
    this.#cancelLatest = async () => {
      this.#options.replicationFactors.cancel(topic);
      await this.#alter({ cancel: true, replicationFactors }, ['NONE', 'UNKNOWN_TOPIC_OR_PARTITION'], [topic]);
    };
  }

  async #setVoters(voters: number): Promise<void> {
    if (await this.#set('controller.quorum.target.voters', String(voters))) this.targetVoters = [voters];
  }

  /** Changes a cluster-wide setting. Returns false if an earlier change may still arrive. */
  async #set(name: string, value: string): Promise<boolean> {
    if (this.#unsettled.has(name)) return false;
    this.#options.note(`the operator sets ${name}=${value}`, 'settings changed');
    const resources = [{ resourceType: brokerResourceType, resourceName: '', configs: [{ name, configOperation: 0, value }] }];
    const send = async (to: Address) =>
      (await this.#client.send(to, incrementalAlterConfigs, { resources, validateOnly: false }))?.responses[0];
    await this.#sendUntilAnswered(send, ['NONE'], [name]);
    return true;
  }

  #startRetired(): void {
    const host = this.#cluster.members.find(({ nodeId, duty }) => duty === 'off' && this.#retired.has(nodeId));
    if (host === undefined) return;
    this.#options.note(`the operator starts the retired ${host.name} with its old disk`, 'retired brokers started with their old disk');
    this.#cluster.setDuty(host.name, 'retired');
  }

  #alter(
    request: Partial<RequestInput<typeof alterClusterGoals>>,
    expected: readonly ErrorName[],
    subjects: readonly (number | string)[] = [],
  ) {
    const full = { retire: [], replicationFactors: [], ...request };
    return this.#sendUntilAnswered((to) => this.#client.send(to, alterClusterGoals, full), expected, subjects);
  }

  /** @param subjects become unsettled if an attempt gets no response */
  async #sendUntilAnswered(
    send: (to: Address) => Promise<{ errorCode: ErrorName; errorMessage: string | null } | undefined>,
    expected: readonly ErrorName[],
    subjects: readonly (number | string)[],
  ): Promise<Answer> {
    let mayArriveLate = false;
    for (;;) {
      // Find a broker that reaches the controller first. Otherwise most requests during a fault would have an unknown outcome.
      const broker = await this.#describe();
      const response = broker === undefined ? undefined : await send(broker);
      if (response !== undefined && expected.includes(response.errorCode)) return { errorCode: response.errorCode, mayArriveLate };
      if (response !== undefined && !retriableErrors.includes(response.errorCode))
        throw new Violation('O6', `the controller rejects a valid request with ${response.errorCode}: ${response.errorMessage}`);
      if (broker !== undefined) {
        mayArriveLate = true;
        for (const subject of subjects) this.#unsettled.add(subject);
      }
      await this.#client.pauseRandomly();
    }
  }

  async #watch(): Promise<void> {
    await this.#client.pauseRandomly();
    await this.#describe();
    // A topic that was created during the retirement may have more replicas than brokers stay.
    const retire = this.goals?.obstacles.some(({ kind }) => kind === 'too-few-brokers') ? this.goals.retiring : [];
    if (retire.length > 0 && retire.every((id) => this.#options.retirements.mayRetire.has(id))) await this.#allowFewerReplicas({ retire });
    const { mayRetire } = this.#options.retirements;
    if (this.#retired.size === mayRetire.size) this.#options.replicationFactors.endConsent();
  }

  /** Asks for the goals, and reacts to the state of the cluster. Returns the broker that has responded. */
  async #describe(): Promise<Address | undefined> {
    this.#updatePeers();
    if (this.#client.random.below(10) === 0) this.#startIndispensableBroker();
    const broker = this.#client.chooseBroker();
    const response = await this.#client.send(broker, describeClusterGoals, {}, { timeoutMs: 500 });
    this.goals = response?.errorCode === 'NONE' ? response : undefined;
    for (const id of this.goals?.retired ?? []) this.#noticeRetired(this.#cluster.members[id - 1]!);
    return this.goals === undefined ? undefined : broker;
  }

  #noticeRetired({ name, nodeId, duty }: SimulatedHost): void {
    // A former controller may respond with old goals.
    if (this.#retired.has(nodeId) || !this.#options.retirements.mayRetire.has(nodeId) || this.#isRegistered(nodeId)) return;
    this.#retired.add(nodeId);
    this.#options.note(`${name} is retired`);
    // A joining broker may have no other peer.
    const keepsRunning = duty !== 'off' && (this.#hasJoiningBrokers || this.#client.random.below(5) < 2);
    this.#cluster.setDuty(name, keepsRunning ? 'retired' : 'off');
  }

  /** Starts a dead, retiring broker that has the last complete copy of a partition, or that the voters need for a majority. */
  #startIndispensableBroker(): void {
    const { members, running } = this.#cluster;
    const isOff = (id: number) => members[id - 1]!.duty === 'off';
    const copies = this.#options
      .image()!
      .topics.all()
      .flatMap(({ partitions }) => partitions.map(({ isr, elr }) => [...isr, ...elr]))
      .filter((ids) => ids.every(isOff));
    const quorums = running.map(({ raft }) => raft.voters.map(({ id }) => id)).filter((ids) => ids.filter(isOff).length * 2 >= ids.length);
    const needed = running.length === 0 ? members.map(({ nodeId }) => nodeId) : [...copies, ...quorums].flat();
    const id = needed.find((id) => isOff(id) && this.#isRegistered(id));
    if (id === undefined) return;
    this.#options.note(`the cluster needs the dead broker ${id}`, 'dead brokers started again, because the cluster needs them');
    this.#cluster.setDuty(members[id - 1]!.name, 'member');
  }

  /** Lists the registered brokers in --peers of every broker that starts later, as a deployment tool would. */
  #updatePeers(): void {
    this.#cluster.peers = brokerIdsOf(this.#options.image()).map((id) => this.#cluster.hostNameOf(id)!);
  }

  #isRegistered(id: number): boolean {
    return this.#options.image()?.brokers.get(id) !== undefined;
  }

  get #hasJoiningBrokers(): boolean {
    const { mayRetire } = this.#options.retirements;
    return this.#cluster.members.some(({ nodeId, duty }) => duty === 'member' && !mayRetire.has(nodeId) && !this.#isRegistered(nodeId));
  }
}
