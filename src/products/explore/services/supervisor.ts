import { type DescribedGroup, nameOf } from '#client';
import type { ResetParts } from '#embed/explorer-interface.ts';
import { describeAllGroups, OptionError, removeMembers } from '#embed/explorer-interface.ts';
import type { Progress } from '../observe/progress.ts';
import { firstLineOf, type Story } from '../observe/story.ts';
import type { Trace } from '../observe/trace.ts';
import { quietMs } from '../times.ts';
import { type End, Services, type Start } from './services.ts';

const maxCrashes = 3;
/** The connections of instances that have crashed in the test's process. They may outlive their run. */
const ofDeadInstances = new WeakSet<object>();

/** Starts, stops and restarts the services of one run, and removes what a stopped instance leaves in the cluster. */
export class Supervisor {
  readonly services: Services;
  /** How often a new instance has taken over. */
  restarts = 0;
  /** True while the stop function of a crashed instance runs. A dead process would neither write nor call its database. */
  isBurying = false;
  /** Monotonic time at which a session was last expired. */
  expiredAt = 0;
  readonly #parts: ResetParts;
  readonly #story: Story;
  readonly #progress: Progress;
  readonly #trace: Trace;
  readonly #hasFault: boolean;
  readonly #starts: Start[] = [];
  readonly #joined = new Set<object>();
  #crashesLeft = maxCrashes;
  #restarting: Promise<void> | undefined;
  #isEnding = false;

  constructor(parts: ResetParts, { story, progress, trace }: { story: Story; progress: Progress; trace: Trace }, hasFault: boolean) {
    this.#parts = parts;
    this.#story = story;
    this.#progress = progress;
    this.#trace = trace;
    this.#hasFault = hasFault;
    this.services = new Services(parts.direct.clock, (reason) => this.noteCrash(reason));
  }

  get isEmpty(): boolean {
    return this.#starts.length === 0;
  }

  get isRestarting(): boolean {
    return this.#restarting !== undefined;
  }

  /** Whether the test has ended. Then no service starts again. */
  get isEnding(): boolean {
    return this.#isEnding;
  }

  /** Starts a service, and remembers `start` for restarts. Rethrows any error of `start`. */
  async add(start: Start): Promise<void> {
    if (typeof start !== 'function')
      throw new OptionError('run.start(): start', start, 'must be a function', 'Example: run.start(() => startBilling(cluster.brokers))');
    if (this.#isEnding) throw new Error('run.start(): this run has ended. Await it within the test.');
    await this.#restarting;
    this.#progress.noteStart();
    for (const group of (await this.services.start(start)).testGroups ?? []) this.#trace.testGroups.add(group);
    this.#starts.push(start);
  }

  /** Restarts a crashed service, as in production. A crash fails the run only without a fault, or if the service keeps crashing. */
  noteCrash(reason: string): void {
    this.#story.tell(`the service crashes: ${reason}`);
    if (this.#restarting !== undefined || this.#isEnding) return;
    if (!this.#hasFault || this.isEmpty || this.#crashesLeft-- <= 0) this.#story.fail('crash', new Error(`The service crashes: ${reason}`));
    else void this.#progress.play(() => this.help('crash'));
  }

  /** Restarts the services, although the fault itself does not. */
  async help(how: End): Promise<void> {
    this.#story.remarks.add(`only after explore had restarted the service${how === 'crash' ? ', which had crashed' : ''}`);
    if (how === 'stop') this.#story.tell('explore restarts the service, in case that helps');
    await this.restart(how);
  }

  /** Notes that a client joins a group. @returns false if it belongs to a crashed instance. The run then fails */
  admits(connection: object): boolean {
    this.#joined.add(connection);
    if (!ofDeadInstances.has(connection)) return true;
    const advice = 'Let its stop function close its clients even after an error, or run the service in a process of its own.';
    this.#story.fail('undead', new Error(`A crashed instance of the service still consumes. ${advice}`));
    return false;
  }

  /** Allows more crashes, because a service may exit after each failed write. Only crashes after the fault count as a crash loop. */
  forgiveCrashes(): void {
    this.#crashesLeft = maxCrashes;
  }

  /** Stops the services, starts them again, and waits until they consume. @param whileDown called in between */
  async restart(how: End = 'stop', whileDown: () => unknown = () => {}): Promise<void> {
    const since = this.#parts.direct.clock.monotonic();
    const readers = this.#progress.countReaders();
    // Reuse a restart that a crash has already begun.
    if (this.#restarting !== undefined) await whileDown();
    else this.#restarting = this.#stopAndStart(how, readers, whileDown).finally(() => (this.#restarting = undefined));
    await this.#restarting;
    await this.#progress.untilBack(since, await readers);
  }

  /** Runs a second instance of the services during `work`. @throws if it cannot run beside the first one */
  async withSecondInstance(work: () => Promise<void>): Promise<void> {
    const cannotRun = (reason: string) => this.#story.fail('fault', new Error(`a second instance cannot run beside the first: ${reason}`));
    const second = new Services(this.#parts.direct.clock, cannotRun);
    this.#noteNewInstance();
    this.#story.tell('a second instance starts');
    try {
      for (const start of this.#starts) await second.start(start).catch((error) => cannotRun(firstLineOf(error)));
      await work();
    } finally {
      this.#story.tell('the second instance is told to stop');
      await this.#stop(second, 'stop');
    }
  }

  /**
   * Removes the members that own these partitions from their groups, as the coordinator does when a session expires.
   * @param partitions as `topic-partition`. Default: all
   * @returns the number of these groups
   */
  async expireSessions(partitions?: readonly string[]): Promise<number> {
    const cluster = this.#parts.direct;
    const ownersIn = ({ members }: DescribedGroup) =>
      members.filter((member) => member.partitions?.some((each) => partitions?.includes(nameOf(each)) ?? true));
    const groups = (await describeAllGroups(cluster)).filter(
      (group) => ownersIn(group).length > 0 && !this.#trace.isBystander(group.groupId),
    );
    this.expiredAt = cluster.clock.monotonic();
    await Promise.all(groups.map((group) => removeMembers(cluster, group, ownersIn(group))));
    return groups.length;
  }

  /** Waits for the scripts of the fault, and stops the services for good. */
  async end(): Promise<void> {
    this.#isEnding = true;
    await this.#progress.untilPlayed();
    await this.#stop(this.services, 'stop').catch((error) => this.#story.fail('stuck', error));
  }

  #noteNewInstance(): void {
    this.restarts++;
    for (const host of this.services.hosts)
      if (host === 'listeners') this.#story.remarks.add('only the listeners were restarted, and the beans kept their memory');
      else if (host !== 'process') this.#story.remarks.add('the new instance kept the global variables');
  }

  async #stopAndStart(how: End, readers: Promise<number>, whileDown: () => unknown): Promise<void> {
    this.#noteNewInstance();
    // Count the readers while they still run.
    await readers;
    if (how === 'stop') this.#story.tell('the service is told to stop');
    await (how === 'crash' && !this.services.canBeKilled ? this.#bury() : this.#stop(this.services, how)).finally(whileDown);
    if (this.#isEnding || this.#story.failure !== undefined) return;
    this.#story.tell(this.services.hosts.has('listeners') ? 'its listeners start again' : 'the service starts again');
    this.#progress.noteStart();
    for (const start of this.#starts) await this.services.start(start).catch((error) => this.#story.fail('crash', error));
  }

  /** Stops a service that has crashed in the test's process. Its stop function can neither commit, write nor use the database. */
  async #bury(): Promise<void> {
    this.isBurying = true;
    await this.expireSessions();
    await this.#stop(this.services, 'crash').finally(() => (this.isBurying = false));
    for (const connection of this.#joined) ofDeadInstances.add(connection);
  }

  /** Stops services. Then ends their sessions and transactions at once, instead of waiting for the timeouts. */
  async #stop(services: Services, how: End): Promise<void> {
    const { brokers, clients, direct: cluster } = this.#parts;
    for (const error of await services.stop(how)) {
      // Ignore stop errors in a run with a fault, because the last commit of a correct service may then fail.
      if (this.#hasFault) this.#story.tell(`its stop function throws: ${firstLineOf(error)}`);
      else this.#story.fail('test', error);
    }
    if (this.isEmpty || cluster.state === 'closed') return;
    const removeGone = async (group: DescribedGroup) => {
      const gone = group.members.filter(({ memberId }) => clients.presenceOf(group.groupId, memberId) !== 'connected');
      if (gone.length > 0 && !this.#isEnding) this.#story.remarks.add('explore skipped the session timeout');
      await removeMembers(cluster, group, gone);
      return gone.length === group.members.length;
    };
    await this.#progress.until(async () => (await Promise.all((await describeAllGroups(cluster)).map(removeGone))).every(Boolean), quietMs);
    for (const [memberId, groupId] of clients.pendingMembers) {
      clients.pendingMembers.delete(memberId);
      await removeMembers(cluster, { groupId, type: 'classic' }, [{ memberId }]);
    }
    await Promise.all(brokers.map(({ broker }) => broker?.abortOpenTransactions()));
  }
}
