import {
  type ControllerService,
  type ControllerState,
  chooseVoters,
  clusterConfigRecords,
  goalRecords,
  isActive,
  isRetired,
  type MetadataImage,
  nextVoterChange,
  type QuorumLayout,
  type QuorumMember,
  readGoals,
} from '#metadata';
import { type Clock, ignoreError, type Logger } from '#platform';
import type { AddRaftVoterRequest, AddRaftVoterResponseInput } from '#protocol/apis/add-raft-voter.ts';
import type { RemoveRaftVoterRequest, RemoveRaftVoterResponseInput } from '#protocol/apis/remove-raft-voter.ts';
import { controllerListenerName, metadataTopicName, type Raft } from '#raft';
import { ascending } from '#text';

const targetConfig = 'controller.quorum.target.voters';
/** A node that has not fetched the metadata log for this long is down. */
const downAfterMs = 2000;
/** A spare broker replaces a voter that has been down for this long. The time is longer than a normal restart. */
const lostAfterMs = 60_000;
/** Grace period before the controller restores the number of voters after a manual change. An operator may be in the middle of a procedure. */
const gracePeriodMs = 30_000;
const addTimeoutMs = 5000;
const announceIntervalMs = 5000;

export interface VoterKeeperOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly raft: Pick<
    Raft,
    | 'voters'
    | 'expectedVoterCount'
    | 'isBootstrapping'
    | 'hasInitialVoters'
    | 'committedVoters'
    | 'describeQuorum'
    | 'addRaftVoter'
    | 'removeRaftVoter'
    | 'announceLeader'
  >;
  readonly controller: Pick<ControllerService, 'change'>;
}

/** Changes the voters of the metadata quorum as {@link nextVoterChange} decides. Lives as long as this node is the active controller. */
export class VoterKeeper {
  readonly #options: VoterKeeperOptions;
  readonly #state: ControllerState;
  /** The voters after the last step. */
  #lastVoterIds: readonly number[] = [];
  /** Delays an automatic voter change that would undo a manual change. The delay ends early if the target number of voters changes. */
  #gracePeriod: { readonly until: number; readonly delays: 'add' | 'remove'; readonly target: number } | undefined;
  #hasChangedVoters = false;
  #announcedAt: number;
  /** True if a voter must leave the quorum, but the voter set cannot be changed at the moment. */
  isBlocked = false;

  constructor(options: VoterKeeperOptions, state: ControllerState) {
    this.#options = options;
    this.#state = state;
    this.#announcedAt = state.startedAt;
  }

  /** The voters, including those whose removal is not committed yet. */
  get voterIds(): number[] {
    const { voters, committedVoters } = this.#options.raft;
    return [...new Set([...voters, ...committedVoters].map(({ id }) => id))].sort(ascending);
  }

  /** Predicts the voters once all retirements in an image are complete. */
  async preview(image: MetadataImage): Promise<number[]> {
    const wanted = chooseVoters(await this.#readLayout(image, readGoals(image).retiring));
    return wanted.length === 0 ? this.voterIds : wanted;
  }

  /** Handles an operator's AddRaftVoter. Also clears an earlier manual removal, so the broker is again eligible as a voter. */
  async addByHand(request: AddRaftVoterRequest): Promise<AddRaftVoterResponseInput> {
    const response = await this.#options.raft.addRaftVoter(request);
    if (response.errorCode === 'NONE') await this.#forgetRemoval(request.voterId);
    return response;
  }

  /**
   * Handles an operator's RemoveRaftVoter. Records the manual removal in the metadata first, so that a later controller always knows why
   * the voter is missing.
   */
  async removeByHand(request: RemoveRaftVoterRequest): Promise<RemoveRaftVoterResponseInput> {
    const { raft } = this.#options;
    const { voterId, voterDirectoryId } = request;
    const isVoter = () => raft.voters.some(({ id, directoryId }) => id === voterId && directoryId === voterDirectoryId);
    if (!isVoter()) return raft.removeRaftVoter(request);
    await this.#storeRemoval(voterId, voterDirectoryId);
    const response = await raft.removeRaftVoter(request);
    if (isVoter()) await this.#forgetRemoval(voterId);
    return response;
  }

  /**
   * Removes a broker from the stored list of manually removed voters. A failure is ignored, because the list has no effect on a current
   * voter.
   */
  async #forgetRemoval(voterId: number): Promise<void> {
    if (readGoals(this.#state.image).removedVoters.has(voterId)) await this.#storeRemoval(voterId, undefined).catch(ignoreError);
  }

  #storeRemoval(voterId: number, directoryId: string | undefined): Promise<void> {
    return this.#options.controller.change(({ image }) => {
      const removedVoters = new Map([...readGoals(image).removedVoters].filter(([id]) => id !== voterId));
      if (directoryId !== undefined) removedVoters.set(voterId, directoryId);
      return { records: goalRecords(image, { removedVoters }), response: undefined };
    });
  }

  /**
   * Makes at most one change to the voter set.
   * @param drained the retiring brokers that have no replicas left
   * @returns true if no change is due
   */
  async step(drained: readonly number[]): Promise<boolean> {
    const { clock, log, raft } = this.#options;
    this.#announceLeader();
    await this.#keepFiveVoters();
    const layout = await this.#readLayout(this.#state.image, drained);
    const { target } = layout;
    const voters = this.voterIds;
    if (voters.length !== this.#lastVoterIds.length)
      this.#gracePeriod = {
        until: clock.monotonic() + gracePeriodMs,
        delays: voters.length < this.#lastVoterIds.length ? 'add' : 'remove',
        target,
      };
    this.#lastVoterIds = voters;
    const change = nextVoterChange(layout);
    this.isBlocked = change === undefined && layout.members.some(({ isLeaving }) => isLeaving);
    if (change === undefined) return true;
    const gracePeriod = this.#gracePeriod;
    // Skip the grace period while the cluster still has its initial voters. No operator has chosen these voters: they are simply the
    // brokers that formed the cluster.
    const hasBootstrapVoters = raft.hasInitialVoters && !raft.isBootstrapping && !layout.members.some(({ isPinned }) => isPinned);
    const isUrgent =
      hasBootstrapVoters || readGoals(this.#state.image).retiring.length > 0 || layout.members.some(({ isLeaving }) => isLeaving);
    if (!isUrgent && gracePeriod?.delays === change.type && gracePeriod.target === target && clock.monotonic() < gracePeriod.until)
      return true;

    const { errorCode, errorMessage } = await (change.type === 'add' ? this.#add(change.id) : this.#remove(change.id));
    this.#lastVoterIds = this.voterIds;
    this.#gracePeriod = undefined;
    this.#hasChangedVoters = true;
    const fields = { brokerId: change.id, voters: this.#lastVoterIds };
    if (errorCode === 'NONE') log.info(fields, change.type === 'add' ? 'added a voter' : 'removed a voter');
    else log.debug({ ...fields, error: errorMessage ?? errorCode }, `could not ${change.type} a voter; will retry`);
    return false;
  }

  /**
   * Sends BeginQuorumEpoch to fenced observers, so that they can find the leader. An observer that was down may know only voters and peers
   * that have since been retired.
   */
  #announceLeader(): void {
    const { clock, raft } = this.#options;
    if (clock.monotonic() - this.#announcedAt < announceIntervalMs) return;
    this.#announcedAt = clock.monotonic();
    for (const { id, fenced, directories, endpoints } of this.#state.image.brokers.all()) {
      const { host, port } = endpoints[0]!;
      if (fenced && !this.voterIds.includes(id)) raft.announceLeader({ id, directoryId: directories[0]!, address: { host, port } });
    }
  }

  /**
   * Sets the voter target to 5 if the cluster was formed or set up with five voters. Otherwise, the default target would remove two of
   * them. Brokers that have yet to join count too, so that the result does not depend on when they start.
   */
  async #keepFiveVoters(): Promise<void> {
    const isUnset = ({ configs, image }: ControllerState) =>
      configs.startProperty(targetConfig) === undefined && !image.configs.of('broker', '').has(targetConfig);
    if (this.#hasChangedVoters || this.#options.raft.expectedVoterCount < 5 || !isUnset(this.#state)) return;
    await this.#options.controller.change((state) => ({
      records: isUnset(state) ? clusterConfigRecords(state.image, targetConfig, '5') : [],
      response: undefined,
    }));
  }

  async #readLayout(image: MetadataImage, drained: readonly number[]): Promise<QuorumLayout> {
    const { clock, nodeId, raft } = this.#options;
    const { configs, sessions, startedAt } = this.#state;
    const wallTime = clock.now();
    const now = clock.monotonic();
    const described = await raft.describeQuorum({ topics: [{ topicName: metadataTopicName, partitions: [{ partitionIndex: 0 }] }] });
    const { currentVoters, observers } = described.topics[0]!.partitions[0]!;
    const stateOf = (id: number, directoryId: string | undefined): QuorumMember['state'] => {
      const replica = [...currentVoters, ...observers].find((each) => each.replicaId === id && each.replicaDirectoryId === directoryId);
      const lastFetch = Number(replica?.lastFetchTimestamp ?? -1);
      if ((lastFetch < 0 ? now - startedAt : wallTime - lastFetch) > lostAfterMs) return 'lost';
      const broker = image.brokers.get(id);
      const isServing = broker === undefined || isActive(broker) || id === nodeId;
      return isServing && lastFetch >= 0 && wallTime - lastFetch < downAfterMs ? 'up' : 'down';
    };
    const { retiring, removedVoters } = readGoals(image);
    const voters = raft.committedVoters;
    // A manually removed voter is eligible again only if the operator retires all current voters.
    const needsSuccessor = voters.every(({ id }) => retiring.includes(id));
    const candidates = image.brokers
      .all()
      .filter(({ id, epoch }) => !voters.some((voter) => voter.id === id) && sessions.intentOf(id, epoch, now).mayVote)
      .map(({ id, directories }) => ({ id, directoryId: directories[0]! }))
      .filter(({ id, directoryId }) => needsSuccessor || removedVoters.get(id) !== directoryId)
      .filter(({ id, directoryId }) => !retiring.includes(id) && stateOf(id, directoryId) === 'up');
    const nodes = [...voters, ...candidates].sort((a, b) => a.id - b.id);
    // Replace a retiring voter early only if at least three nodes are not retiring. Otherwise, it remains a voter until it has no replicas
    // left.
    const hasSuccessors = nodes.filter(({ id }) => !retiring.includes(id)).length >= 3;
    const members = nodes.map(({ id, directoryId }) => ({
      id,
      rack: image.brokers.get(id)?.rack || null,
      isVoter: voters.some((voter) => voter.id === id),
      state: stateOf(id, directoryId),
      isLeaving: (hasSuccessors ? retiring : drained).includes(id) || isRetired(image, id, directoryId),
      isPinned: image.brokers.get(id) === undefined,
    }));
    const staying = image.brokers.all().filter(({ id }) => drained.length === 0 || !retiring.includes(id)).length;
    // Expect more brokers if a voter has not registered as a broker, because it may still do so.
    const isIncomplete = drained.length === 0 && (raft.isBootstrapping || members.some(({ isPinned }) => isPinned));
    return { members, leaderId: nodeId, target: configs.broker(image, targetConfig), expectsThird: staying >= 3 || isIncomplete };
  }

  #add(voterId: number) {
    const { endpoints, directories } = this.#state.image.brokers.get(voterId)!;
    const { host, port } = endpoints[0]!;
    const listeners = [{ name: controllerListenerName, host, port }];
    const request = { clusterId: null, timeoutMs: addTimeoutMs, voterId, voterDirectoryId: directories[0]!, listeners };
    return this.#options.raft.addRaftVoter({ ...request, ackWhenCommitted: true });
  }

  #remove(voterId: number) {
    const { raft } = this.#options;
    const voterDirectoryId = raft.committedVoters.find(({ id }) => id === voterId)!.directoryId;
    return raft.removeRaftVoter({ clusterId: null, voterId, voterDirectoryId });
  }
}
