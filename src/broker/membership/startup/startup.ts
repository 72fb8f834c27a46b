import { isInternalTopic, isRetired, type MetadataImage, MetadataLoader, readGoals } from '#metadata';
import {
  type Address,
  background,
  type Disk,
  formatAddress,
  ignoreError,
  isSameAddress,
  LogLimiter,
  NetworkError,
  type Platform,
  type Timer,
} from '#platform';
import { KafkaError, type RequestOf, type ResponseInput } from '#protocol';
import { compareClusters, type PeerStatus } from '#protocol/extensions/compare-clusters.ts';
import { ClusterMismatchError, readJsonWithChecksum, writeJsonWithChecksum } from '#raft';
import { ownFiles } from '#storage/format/own-files.ts';
import type { BrokerParts } from '../../broker-parts.ts';
import { interBrokerAddress } from '../../replicas/replication-peers.ts';
import { hasOwnData, hasRecords, rejoinError, removeRejoinRequest, saveRejoinRequest } from './rejoin-request.ts';
import {
  acceptsRejoinRequest,
  decideStart,
  explainConflict,
  extendsWait,
  isOnlyVoter,
  isOtherCluster,
  type Peer,
  type StartFacts,
  stepsDownForLateBroker,
} from './rules.ts';

const intervalMs = 1000;
/** The interval while this broker is a held voter. */
const deferredIntervalMs = 100;
const requestTimeoutMs = 2000;

type Member = Address & { readonly id: number };
const nobody: Member = { id: -1, host: '', port: 0 };

export interface IdentityCheckOptions {
  readonly platform: Pick<Platform, 'clock' | 'disk'>;
  readonly parts: Pick<BrokerParts, 'rejoinRequest' | 'client' | 'endpoints' | 'log' | 'logDirectory' | 'raft'>;
  /** The addresses in `--peers`. */
  readonly peers: readonly Address[];
  image(): MetadataImage;
  /** Whether this broker has caught up with its cluster since its start. */
  hasJoined(): boolean;
  hasController(): boolean;
  /** Called once, when this broker must stop. */
  onConflict(error: Error): void;
}

/**
 * Keeps the brokers of one address list in one cluster, for as long as this broker runs. It asks the addresses in `--peers` which cluster
 * they belong to, and claims the addresses of missing members. identity-rules.ts decides who gives way.
 */
export class IdentityCheck {
  readonly #options: IdentityCheckOptions;
  /** The addresses in `--peers`, of the other voters at the start, and of a cluster that has claimed this broker. */
  readonly #addresses: readonly Address[];
  /** The last response from each of them. 'unknown' is that of an older version, or of Apache Kafka. */
  readonly #answers = new Map<Address, PeerStatus | 'unknown'>();
  /** The brokers that have responded to their latest call, or have called since, by address. */
  readonly #responders = new Map<string, PeerStatus>();
  /** The addresses to which a request is in flight. */
  readonly #calling = new Set<string>();
  readonly #warnings: LogLimiter;
  /** The metadata in the log of the only voter, before it may lead. */
  #stored: { readonly logEndOffset: bigint; image?: MetadataImage } | undefined;
  /** The only voter has led all epochs up to this one. Its log may lack the last one, after a power failure. */
  readonly #epochAtStart: number;
  /** `--peers` of the last run that has joined the cluster. Only these addresses can belong to brokers that it has retired. */
  #formerPeers: readonly string[];
  #startedAt = 0;
  #lastNewAnswerAt = 0;
  #waitReason: string | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: IdentityCheckOptions) {
    this.#options = options;
    const { raft, rejoinRequest, endpoints } = options.parts;
    const claimants = rejoinRequest?.alone && isSameAddress(rejoinRequest.alone, endpoints[0]!) ? rejoinRequest.addresses : [];
    const voters = raft.isElectionDeferred ? raft.voters.filter(({ id }) => id !== raft.nodeId).map(({ address }) => address) : [];
    const unlisted = [...voters, ...claimants].filter((one) => !options.peers.some((peer) => isSameAddress(peer, one)));
    this.#addresses = [...options.peers, ...unlisted];
    this.#formerPeers = readPeers(options.platform.disk, options.parts.logDirectory.path);
    this.#epochAtStart = options.parts.raft.leader.leaderEpoch;
    this.#warnings = new LogLimiter(options.platform.clock, { intervalMs: 60_000 });
  }

  start(): void {
    this.#startedAt = this.#options.platform.clock.monotonic();
    this.#lastNewAnswerAt = this.#startedAt;
    this.#callAll();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Why this broker has no controller, if the responses of its peers explain that. */
  explainWait(): string | undefined {
    const { raft } = this.#options.parts;
    const conflict = explainConflict(this.#describeLog(), [...this.#responders.values()], (end) => raft.lacks(end));
    return conflict ?? (raft.isElectionDeferred ? this.#waitReason : undefined);
  }

  /** Handles CompareClusters. */
  async respond({ sender, expected }: RequestOf<typeof compareClusters>): Promise<ResponseInput<typeof compareClusters>> {
    const { raft } = this.#options.parts;
    const own = await this.#describeSelf();
    if (isOtherCluster(own, sender)) {
      if (acceptsRejoinRequest(own, sender, expected)) this.#giveWay(sender);
      // The broker that the founders have waited for may be back. Only a call to its address in `--peers` can prove that.
      else if (own.isBootstrapping && sender.sinceMs < own.sinceMs) this.#callNow(this.#options.peers);
    } else if ((expected.id === own.id || raft.isProvisional) && this.#leadsStaleLog(sender)) {
      this.#giveWay(sender);
    } else if (own.isElectionDeferred && ![...this.#answers.values()].some((answer) => answer !== 'unknown' && answer.id === sender.id)) {
      this.#callNow(this.#addresses);
    }
    if (this.#stored?.image?.brokers.get(sender.id) !== undefined) this.#confirmWith(sender);
    if (sender.clusterId === own.clusterId) this.#responders.set(formatAddress(sender), sender);
    // An observer cannot be elected, so it passes its later metadata on.
    const shares =
      sender.isElectionDeferred && sender.clusterId === own.clusterId && expected.id === -1 && !own.voters.some(({ id }) => id === own.id);
    const laterMetadata = shares ? await raft.readAfter(logEndOf(sender)) : Buffer.alloc(0);
    return { errorCode: 'NONE', responder: own, laterMetadata };
  }

  /** The metadata of the whole log. Undefined while it is being read. */
  #readStoredImage(): MetadataImage | undefined {
    const { logEndOffset } = this.#options.parts.raft;
    if (this.#stored !== undefined && (this.#stored.logEndOffset === logEndOffset || this.#stored.image === undefined))
      return this.#stored.image;
    this.#stored = { logEndOffset };
    void this.#replayLog().then((image) => {
      this.#stored = { logEndOffset, image };
      this.#decide();
    });
    return undefined;
  }

  #replayLog(): Promise<MetadataImage> {
    const { platform, parts, image } = this.#options;
    const loader = new MetadataLoader({ clock: platform.clock, log: parts.log });
    // The replay fails if this broker has found a leader, which has truncated the log.
    return parts.raft.replay(loader).then(() => loader.image, image);
  }

  get #latestImage(): MetadataImage {
    return (this.#options.parts.raft.isElectionDeferred ? this.#stored?.image : undefined) ?? this.#options.image();
  }

  #callAll(): void {
    const { platform, parts, hasJoined } = this.#options;
    const { raft } = parts;
    if (this.#isStopped) return;
    this.#timer = platform.clock.after(raft.isElectionDeferred ? deferredIntervalMs : intervalMs, () => this.#callAll());
    if (!raft.isFormed) return;
    for (const member of this.#findMissingMembers())
      for (const address of this.#findPeersOf(member)) this.#inBackground(this.#claim(address, member));
    if (hasJoined()) this.#rememberPeers();
    if (!hasJoined() || raft.isBootstrapping || raft.isProvisional)
      for (const address of this.#addresses) this.#inBackground(this.#ask(address));
    this.#decide();
  }

  #callNow(addresses: readonly Address[]): void {
    for (const address of addresses) {
      this.#options.parts.client.resetBackoff({ id: 'anyone', address });
      this.#inBackground(this.#ask(address));
    }
  }

  #inBackground(work: Promise<void>): void {
    background(work, this.#options.parts.log, 'compare clusters with another broker', 'debug');
  }

  /** The fenced brokers. Without a controller, nobody is fenced, so all brokers and voters count. */
  #findMissingMembers(): Member[] {
    const { parts, hasController } = this.#options;
    const { raft } = parts;
    const image = this.#options.image();
    if (isRetired(image, raft.nodeId, raft.directoryId)) return [];
    const brokers = image.brokers
      .all()
      .filter(({ fenced }) => fenced || !hasController())
      .map(({ id }) => ({ id, ...interBrokerAddress(id, image)! }));
    const voters = hasController() ? [] : raft.voters.map(({ id, address }) => ({ id, ...address }));
    return [...brokers, ...voters].filter(({ id }) => id !== raft.nodeId);
  }

  /**
   * The addresses in `--peers` that may lead to a member. Its address in the metadata is no evidence: the cluster may have moved to other
   * ports since, and another cluster may run on the old ones.
   */
  #findPeersOf(member: Member): readonly Address[] {
    const { peers } = this.#options;
    const same = peers.filter((address) => isSameAddress(address, member));
    return same.length > 0 ? same : peers;
  }

  #rememberPeers(): void {
    const { platform, parts, peers } = this.#options;
    const addresses = peers.map(formatAddress);
    if (addresses.join() === this.#formerPeers.join()) return;
    this.#formerPeers = addresses;
    this.#inBackground(writeJsonWithChecksum(platform.disk, `${parts.logDirectory.path}/${ownFiles.peers}`, { addresses }));
  }

  async #claim(address: Address, member: Member): Promise<void> {
    const { own, other } = (await this.#call(address, member)) ?? {};
    if (
      own === undefined ||
      typeof other !== 'object' ||
      !isOtherCluster(own, other) ||
      other.id !== member.id ||
      !this.#warnings.admit(`${member.id}`)
    )
      return;
    const outcome = acceptsRejoinRequest(other, own, member)
      ? 'it joins this cluster, or stops'
      : 'clients that connect to it use that cluster';
    const fields = { address: formatAddress(address), clusterId: other.clusterId };
    this.#options.parts.log.warn(fields, `a broker of another cluster runs at the address of broker ${member.id}: ${outcome}`);
  }

  async #ask(address: Address): Promise<void> {
    const { platform, parts, image } = this.#options;
    const { own, other, laterMetadata } = (await this.#call(address, nobody)) ?? {};
    if (own === undefined || other === undefined) return;
    if (laterMetadata?.length && other !== 'unknown' && this.#isWitness(other) && parts.raft.state === 'unattached') {
      parts.log.info({ from: other.id }, 'copying later metadata from a broker that is no voter');
      parts.raft.adopt(logEndOf(own), laterMetadata);
      this.#lastNewAnswerAt = platform.clock.monotonic();
      this.#answers.delete(address);
      return;
    }
    const now = platform.clock.monotonic();
    if (!this.#answers.has(address) || (other !== 'unknown' && extendsWait(own, other, now - this.#startedAt))) this.#lastNewAnswerAt = now;
    this.#answers.set(address, other);
    this.#confirmWith(other);
    const isMember = (id: number) => image().brokers.get(id) !== undefined || parts.raft.voters.some((voter) => voter.id === id);
    if (other === 'unknown' || !own.isBootstrapping || !isOtherCluster(own, other) || isMember(other.id)) this.#decide();
    else if (stepsDownForLateBroker(own, other, image().topics.size > 0)) this.#giveWay({ ...other, ...address });
    else await this.#claim(address, other);
  }

  /** Lets the second of two brokers settle whether the only voter leads from an older copy. */
  #confirmWith(other: PeerStatus | 'unknown'): void {
    const { raft } = this.#options.parts;
    if (!raft.isProvisional || !raft.hasCaughtUp || this.#isStopped) return;
    if (other !== 'unknown' && (other.id === raft.nodeId || !this.#isWitness(other))) return;
    if (other !== 'unknown' && this.#leadsStaleLog(other)) this.#giveWay(other);
    else raft.confirm();
  }

  /** @returns undefined if there is no response, or if the same request is in flight */
  async #call(
    address: Address,
    expected: Member,
  ): Promise<{ own: PeerStatus; other: PeerStatus | 'unknown'; laterMetadata?: Buffer } | undefined> {
    const key = `${expected.id} ${formatAddress(address)}`;
    if (this.#calling.has(key)) return undefined;
    this.#calling.add(key);
    try {
      const own = await this.#describeSelf();
      const options = { channel: 'identity', timeoutMs: requestTimeoutMs };
      const answer = await this.#options.parts.client
        .send({ id: 'anyone', address }, compareClusters, { sender: own, expected }, options)
        .then(
          ({ errorCode, responder: other, laterMetadata }) => (errorCode === 'NONE' ? { other, laterMetadata } : undefined),
          (error: unknown) => {
            if (error instanceof NetworkError) return undefined;
            if (error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION') return { other: 'unknown' } as const;
            throw error;
          },
        );
      this.#responders.delete(formatAddress(address));
      if (typeof answer?.other === 'object') {
        this.#responders.set(formatAddress(address), answer.other);
        if (answer.other.clusterId === own.clusterId) this.#options.parts.raft.noteReplica(answer.other);
      }
      return answer && { own, ...answer };
    } finally {
      this.#calling.delete(key);
    }
  }

  /** Carries out {@link decideStart}. */
  #decide(): void {
    const { platform, parts, hasJoined, image } = this.#options;
    const { raft, log, logDirectory, rejoinRequest } = parts;
    if (this.#isStopped) return;
    if (hasJoined()) {
      if (raft.isElectionDeferred && !this.#isOnlyVoter) raft.allowElection();
      return;
    }
    const metadata = raft.isElectionDeferred && this.#isOnlyVoter ? this.#readStoredImage() : image();
    if (metadata === undefined) return;
    const facts = this.#collectFacts(metadata);
    const decision = decideStart(facts);
    if (decision.action === 'wait') this.#waitReason = decision.reason;
    else if (decision.action === 'leave') this.#leave(decision.address, decision.other);
    else if (raft.isElectionDeferred) {
      const silent = facts.peers.filter(({ answer }) => answer === undefined).map(({ address }) => formatAddress(address));
      if (silent.length > 0 && this.#isOnlyVoter) log.info({ silent }, 'leading without a response from all peers');
      if (rejoinRequest !== undefined) this.#inBackground(removeRejoinRequest(platform.disk, logDirectory));
      raft.allowElection(decision);
    }
  }

  #collectFacts(metadata: MetadataImage): StartFacts {
    const { platform, parts, peers } = this.#options;
    const own = this.#describeLog();
    const describe = (address: Address): Peer[] => {
      const answer = this.#answers.get(address);
      if (isSameAddress(address, own) || (typeof answer === 'object' && answer.directoryId === own.directoryId)) return [];
      const age = this.#formerPeers.includes(formatAddress(address)) ? 'former' : 'new';
      const provesStale = typeof answer === 'object' && this.#provesStale(answer);
      return [{ address, answer, listed: peers.includes(address) ? age : 'no', provesStale }];
    };
    return {
      own,
      isEmpty: this.#isEmpty,
      peers: this.#addresses.flatMap(describe),
      waitedMs: platform.clock.monotonic() - this.#lastNewAnswerAt,
      brokers: metadata.brokers.all().flatMap(({ id }) => (id === own.id ? [] : [interBrokerAddress(id, metadata)!])),
      retired: readGoals(metadata).retired.size,
      wasRecovered: this.#wasRecovered,
      rejoinRequest: parts.rejoinRequest,
    };
  }

  #leave(address: Address, other: PeerStatus): void {
    const { raft, rejoinRequest } = this.#options.parts;
    // An empty broker has only heard the id of a cluster, whose founders may have given way since.
    if (rejoinRequest?.clusterId === other.clusterId || this.#isEmpty) {
      this.#giveWay(other);
      return;
    }
    this.stop();
    this.#options.onConflict(
      new ClusterMismatchError(
        `The data directory belongs to cluster ${raft.clusterId}, but ${formatAddress(address)} belongs to cluster ${other.clusterId}. ` +
          'Correct --peers or --data. To join that cluster, move the data directory away, and start with a new one.',
      ),
    );
  }

  get #isEmpty(): boolean {
    const { raft, logDirectory } = this.#options.parts;
    return raft.logEndOffset === 0n && !hasRecords(logDirectory);
  }

  get #isOnlyVoter(): boolean {
    const { voters, nodeId } = this.#options.parts.raft;
    return isOnlyVoter({ id: nodeId, voters });
  }

  /** Whether a peer has committed metadata that this log lacks, or records of an epoch that this voter has not led. */
  #provesStale(peer: PeerStatus): boolean {
    const { raft } = this.#options.parts;
    const hasOtherEpoch =
      (raft.isElectionDeferred || raft.isProvisional) && peer.lastEpoch > this.#epochAtStart && raft.lacks(logEndOf(peer));
    return this.#isWitness(peer) && (hasOtherEpoch || raft.lacks(peer.committed));
  }

  /** Whether this broker leads as the only voter, although another member has later metadata. */
  #leadsStaleLog(peer: PeerStatus): boolean {
    const { raft } = this.#options.parts;
    const leads = this.#isOnlyVoter && raft.leader.leaderId === raft.nodeId && raft.hasCaughtUp;
    return leads && !this.#wasRecovered && this.#provesStale(peer);
  }

  /** A retired broker does not count. With another one, it may have elected a leader among the voters that it remembers. */
  #isWitness({ id, directoryId, clusterId }: PeerStatus): boolean {
    return clusterId === this.#options.parts.raft.clusterId && !isRetired(this.#latestImage, id, directoryId);
  }

  get #wasRecovered(): boolean {
    return this.#options.parts.raft.recordedVoters.some(({ awaited }) => awaited);
  }

  #giveWay(other: PeerStatus): void {
    if (this.#isStopped) return;
    this.stop();
    void this.#recordClaim(other).then(this.#options.onConflict);
  }

  /** @returns the error that ends this run */
  async #recordClaim({ clusterId, host, port, voters }: PeerStatus): Promise<Error> {
    const { platform, parts } = this.#options;
    const { logDirectory, raft, endpoints } = parts;
    const own = { host: endpoints[0]!.host, port: endpoints[0]!.port };
    const known = [{ host, port }, ...voters].map(({ host, port }) => [formatAddress({ host, port }), { host, port }] as const);
    const addresses = [...new Map(known).values()].filter((address) => !isSameAddress(address, own));
    const alone = this.#isOnlyVoter && clusterId !== raft.clusterId && { ...own, hasTopics: hasUserTopics(await this.#replayLog()) };
    const rejoinRequest = { clusterId: clusterId!, addresses, ...(alone && { alone }) };
    // A broker that has not served needs no reminder: its next start asks its peers again.
    const asksAgain = raft.isElectionDeferred && this.#isOnlyVoter && hasOwnData(logDirectory, rejoinRequest);
    if (!asksAgain) await saveRejoinRequest(platform.disk, logDirectory, rejoinRequest).catch(ignoreError);
    return rejoinError(logDirectory, raft.clusterId, rejoinRequest);
  }

  async #describeSelf(): Promise<PeerStatus> {
    const { raft, logDirectory } = this.#options.parts;
    const sinceMs = BigInt(await raft.findFirstTimestamp());
    return {
      ...this.#describeLog(),
      sinceMs,
      hasRecords: hasRecords(logDirectory) || (this.#isOnlyVoter && hasUserTopics(this.#latestImage)),
    };
  }

  #describeLog(): Omit<PeerStatus, 'sinceMs' | 'hasRecords'> {
    const { raft, endpoints } = this.#options.parts;
    const { host, port } = endpoints[0]!;
    return {
      id: raft.nodeId,
      host,
      port,
      directoryId: raft.directoryId,
      clusterId: raft.clusterId ?? null,
      voters: raft.voters.map(({ id, address }) => ({ id, ...address })),
      isBootstrapping: raft.isBootstrapping,
      isElectionDeferred: raft.isElectionDeferred,
      logEndOffset: raft.logEndOffset,
      ...raft.position,
    };
  }
}

function hasUserTopics(image: MetadataImage): boolean {
  return image.topics.all().some(({ name }) => !isInternalTopic(name));
}

function logEndOf({ lastEpoch: epoch, logEndOffset: endOffset }: PeerStatus) {
  return { epoch, endOffset };
}

/** The file is only a hint: without it, the only voter waits for more peers. */
function readPeers(disk: Disk, directory: string): readonly string[] {
  try {
    return (readJsonWithChecksum(disk, `${directory}/${ownFiles.peers}`)?.['addresses'] as string[] | undefined) ?? [];
  } catch {
    return [];
  }
}
