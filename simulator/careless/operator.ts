import type { RequestInput } from '#protocol';
import { alterClusterGoals } from '#protocol/extensions/cluster-goals.ts';
import { ClusterAdmin } from '../clients/operator.ts';
import type { SimulatedClient } from '../clients/simulated-client.ts';
import { copyFiles, type Files } from '../data-files.ts';
import { brokerPort, type SimulatedCluster } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';
import { damageBatch, deleteFiles } from './disk-changes.ts';
import type { Hosts } from './hosts.ts';
import type { LastCopyChecker } from './last-copy.ts';
import type { Change, HostWork, Step } from './steps.ts';
import { checkClientsAreSentAway, isHealthy } from './usable-brokers.ts';
import { topicName } from './writer.ts';

type StepOf<K extends Step['kind']> = Extract<Step, { kind: K }>;

export interface CarelessOperatorOptions {
  readonly hosts: Hosts;
  readonly client: SimulatedClient;
  readonly lastCopy: LastCopyChecker;
  /** Lets virtual time pass. */
  run(forMs: number, until?: () => boolean): Promise<void>;
  /** Lets virtual time pass until the promise settles. */
  waitFor<T>(work: Promise<T>): Promise<T>;
  /** Writes to the timeline, and counts the event. */
  note(kind: string, details?: string): void;
}

/** An operator who follows the steps of a plan, and never checks whether they are safe. */
export class CarelessOperator {
  /** Whether a step has gone beyond what the docs allow, so that the cluster may need help. */
  hasErred = false;
  /** Whether the brokers and their disks are still those of the start. */
  #hasSameMembers = true;
  readonly #options: CarelessOperatorOptions;
  readonly #hosts: Hosts;
  readonly #cluster: SimulatedCluster;
  /** The copies of each host's disk, oldest first. */
  readonly #copies = new Map<string, Files[]>();
  readonly #firstPeers = new Map<string, readonly string[]>();

  constructor(options: CarelessOperatorOptions) {
    this.#options = options;
    this.#hosts = options.hosts;
    this.#cluster = options.hosts.cluster;
    for (const name of this.#cluster.switchedOn) this.#setPeers(name, this.#cluster.switchedOn);
  }

  async perform(step: Step): Promise<void> {
    if ('host' in step && !this.#cluster.switchedOn.includes(step.host)) return;
    if (['grow', 'retire'].includes(step.kind)) this.#hasSameMembers = false;
    switch (step.kind) {
      case 'work':
        return this.#work(step.how, step.hosts);
      case 'snapshot':
        for (const name of step.hosts) if (this.#cluster.switchedOn.includes(name)) this.#copy(name);
        return;
      case 'grow':
        return this.#grow(step);
      case 'retire':
        return this.#retire(step);
      case 'remove-voter':
        return this.#removeVoter(step);
      case 'slow-disk':
        this.#options.note('disks slowed down', step.host);
        return this.#cluster.world.node(step.host).disk.setSlowness(step.factor);
      case 'link':
        return this.#breakLink(step);
    }
  }

  async #work(how: StepOf<'work'>['how'], planned: readonly HostWork[]): Promise<void> {
    const cluster = this.#cluster;
    const work = planned.filter(({ host }) => cluster.switchedOn.includes(host));
    if (!this.#isDocumented(work)) this.#noteOperatorError();
    if (work.some(({ change }) => losesData(change))) this.#hasSameMembers = false;
    const stops =
      how === 'clean-stop' ? work.filter(({ host }) => cluster.broker(host) !== undefined).map(({ host }) => cluster.stop(host)) : [];
    let areStopped = false;
    void Promise.all(stops).then(() => (areStopped = true));
    if (stops.length > 0) await this.#options.run(10_000, () => areStopped);
    for (const { host } of work) if (cluster.isUp(host)) cluster.kill(host);
    this.#options.lastCopy.allow(() => {
      for (const each of work) this.#change(each);
    });
    for (const { host, downMs } of work) this.#hosts.startLater(host, downMs);
  }

  #noteOperatorError(): void {
    if (!this.hasErred) this.#options.note('runs with an operator error');
    this.hasErred = true;
  }

  /** The docs allow any loss on one broker of a healthy cluster, and a restore of all brokers that start together. Both need `--peers`. */
  #isDocumented(work: readonly HostWork[]): boolean {
    const { switchedOn } = this.#cluster;
    const losses = work.filter(({ change }) => losesData(change));
    const lacksPeer = (peers: readonly string[], host: string) => switchedOn.some((name) => name !== host && !peers.includes(name));
    if (work.some(({ host, change }) => change.kind === 'first-command-line' && lacksPeer(this.#firstPeers.get(host)!, host))) return false;
    if (losses.length === 0) return true;
    if (losses.some(({ host }) => lacksPeer(this.#cluster.peersOf(host), host))) return false;
    const startTogether = work.every(({ downMs }) => downMs < 2800) && switchedOn.every((name) => this.#hosts.linkOf(name) === undefined);
    const restored = work.filter(({ host, change }) => change.kind === 'restore' && this.#copies.has(host));
    if (restored.length === switchedOn.length) return startTogether && this.#hasSameMembers;
    return losses.length === 1 && isHealthy(this.#hosts) && (work.length === 1 || startTogether);
  }

  #change({ host, change }: HostWork): void {
    const cluster = this.#cluster;
    const { note, client } = this.#options;
    if (change.kind === 'copy') {
      this.#copy(host);
    } else if (change.kind === 'first-command-line' || change.kind === 'current-command-line') {
      this.#setPeers(host, change.kind === 'first-command-line' ? this.#firstPeers.get(host)! : cluster.switchedOn);
      note('command lines changed', `${host} has --peers [${cluster.peersOf(host)}]`);
    } else if (change.kind === 'new-disk') {
      cluster.replaceDisk(host);
      note('disks replaced', host);
    } else if (change.kind === 'restore') {
      const copies = this.#copies.get(host) ?? [];
      if (copies.length === 0) return;
      const index = Math.floor(change.which * copies.length);
      cluster.restoreDisk(host, copies[index]!);
      note('disks restored', `${host} from copy ${index + 1}`);
    } else if (change.kind === 'damage') {
      note('batches damaged', `${host}: ${damageBatch(cluster.world.node(host).disk, change)}`);
    } else if ('share' in change || 'withHints' in change) {
      note(
        'files deleted',
        `${host}: ${deleteFiles(cluster.world.node(host).disk, change, (share) => client.random.below(100) < share * 100)}`,
      );
    }
  }

  #copy(host: string): void {
    const copies = [...(this.#copies.get(host) ?? []), copyFiles(this.#cluster.world.node(host).disk)];
    this.#copies.set(host, copies);
    this.#options.note('disks copied', `copy ${copies.length} of ${host}`);
  }

  #setPeers(name: string, peers: readonly string[]): void {
    this.#cluster.setPeers(name, peers);
    if (!this.#firstPeers.has(name)) this.#firstPeers.set(name, peers);
  }

  async #grow({ oldDownMs }: StepOf<'grow'>): Promise<void> {
    const cluster = this.#cluster;
    const old = cluster.switchedOn;
    const spare = cluster.members.filter(({ duty, incarnation }) => duty === 'off' && incarnation === 0).map(({ name }) => name);
    this.#options.note('clusters grown', `[${spare}] are added`);
    // New brokers wait only 10 s for the old ones.
    if ((oldDownMs ?? 0) > 8000 || old.some((name) => this.#hosts.reachableMs(name) === 0)) this.#noteOperatorError();
    if (oldDownMs !== null)
      await this.#work(
        'clean-stop',
        old.map((host) => ({ host, change: { kind: 'nothing' }, downMs: oldDownMs })),
      );
    for (const name of [...spare, ...(oldDownMs === null ? [] : old)]) this.#setPeers(name, [...old, ...spare]);
    for (const name of spare) cluster.setDuty(name, 'member');
    await this.#options.run(4000 + Math.min(oldDownMs ?? 0, 3000), () => cluster.switchedOn.every((name) => this.#hosts.isReady(name)));
    await this.#alterGoals({ replicationFactors: [{ topic: topicName, replicationFactor: 3 }] });
    await this.#alterGoals({ balance: true });
  }

  async #retire({ host, switchesOff }: StepOf<'retire'>): Promise<void> {
    const cluster = this.#cluster;
    const nodeId = cluster.nodeIdOf(host);
    if (!(await this.#alterGoals({ retire: [nodeId], allowFewerReplicas: true }))) return;
    const isRetired = () => cluster.controller !== undefined && !cluster.broker(cluster.controller)!.cluster.metadata.brokers.get(nodeId);
    await this.#options.run(8000, isRetired);
    if (!isRetired()) return;
    this.#options.note('brokers retired', host);
    if (switchesOff) cluster.setDuty(host, 'off');
  }

  async #alterGoals(goals: Partial<RequestInput<typeof alterClusterGoals>>): Promise<boolean> {
    const request = { retire: [], replicationFactors: [], ...goals };
    const { client, waitFor } = this.#options;
    const host = this.#cluster.controller;
    const response = host && (await waitFor(client.send({ host, port: brokerPort }, alterClusterGoals, request)));
    return typeof response === 'object' && response.errorCode === 'NONE';
  }

  /** The removal must survive a change of the controller (O9). */
  async #removeVoter({ host }: StepOf<'remove-voter'>): Promise<void> {
    const { client, run, waitFor, note } = this.#options;
    const cluster = this.#cluster;
    const admin = new ClusterAdmin(client, cluster);
    const votes = () => cluster.broker(cluster.controller ?? host)?.raft.committedVoters.some(({ id }) => id === cluster.nodeIdOf(host));
    if (!isHealthy(this.#hosts) || !votes()) return;
    await waitFor(admin.removeVoter(host));
    await run(3000, () => !votes() && cluster.controller !== undefined);
    if (votes() || cluster.controller === undefined) return;
    note('voters removed', host);
    await this.#work('clean-stop', [{ host: cluster.controller, change: { kind: 'nothing' }, downMs: 100 }]);
    await run(10_000);
    if (cluster.controller !== undefined && votes())
      throw new Violation('O9', `${host} is a voter again, although the operator has removed it`);
    await waitFor(admin.addVoter(host));
  }

  async #breakLink({ host, state, forMs, waits }: StepOf<'link'>): Promise<void> {
    const { client, run, waitFor, note } = this.#options;
    const hosts = this.#hosts;
    const wasHealthy = isHealthy(hosts);
    note('links broken');
    hosts.setLink(host, state, forMs);
    if (!waits) return;
    await run(forMs - 500);
    if (wasHealthy) await waitFor(checkClientsAreSentAway(hosts, client, host));
    await run(500);
  }
}

function losesData({ kind }: Change): boolean {
  return ['new-disk', 'restore', 'delete-partition', 'delete-first-segment', 'damage'].includes(kind);
}
