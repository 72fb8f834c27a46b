import { isRetired, type MetadataImage, MetadataLoader, readGoals } from '#metadata';
import {
  type Address,
  background,
  type Disk,
  formatAddress,
  ignoreError,
  isDnsName,
  isSameAddress,
  LogLimiter,
  NetworkError,
  type Platform,
  type Timer,
} from '#platform';
import { KafkaError, type RequestOf, type ResponseInput } from '#protocol';
import { compareClusters, type Standing } from '#protocol/extensions/compare-clusters.ts';
import { ClusterMismatchError, readJsonWithChecksum, writeJsonWithChecksum } from '#raft';
import type { BrokerParts } from '../broker-parts.ts';
import { interBrokerAddress } from '../replicas/replication-peers.ts';
import { claimError, hasRecords, saveClaim } from './claim.ts';
import { isOtherCluster, mayLeadAlone, yieldsToClaim, yieldsToLateBroker } from './identity-rules.ts';

const peersFile = 'peers.json';
const intervalMs = 1000;
/** The interval while this broker is the only voter and waits for its peers. */
const heldIntervalMs = 100;
const requestTimeoutMs = 2000;

type Member = Address & { readonly id: number };
const nobody: Member = { id: -1, host: '', port: 0 };

export interface IdentityCheckOptions {
  readonly platform: Pick<Platform, 'clock' | 'disk'>;
  readonly parts: Pick<BrokerParts, 'client' | 'endpoints' | 'log' | 'logDirectory' | 'raft'>;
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
  /** The last response from each address in `--peers`. 'unknown' is that of an older version, or of Apache Kafka. */
  readonly #answers = new Map<Address, Standing | 'unknown'>();
  /** The addresses to which a request is in flight. */
  readonly #calling = new Set<string>();
  readonly #warnings: LogLimiter;
  /** The metadata in the log of the only voter, before it may lead. */
  #storedImage: MetadataImage | undefined;
  /** The only voter has led all epochs up to this one. Its log may lack the last one, after a power failure. */
  readonly #epochAtStart: number;
  /** `--peers` of the last run that has joined the cluster. Only these addresses can belong to brokers that it has retired. */
  #formerPeers: readonly string[];
  #lastNewAnswerAt = 0;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: IdentityCheckOptions) {
    this.#options = options;
    this.#formerPeers = readPeers(options.platform.disk, options.parts.logDirectory.path);
    this.#epochAtStart = options.parts.raft.leader.leaderEpoch;
    this.#warnings = new LogLimiter(options.platform.clock, { intervalMs: 60_000 });
  }

  start(): void {
    const { platform, parts, image } = this.#options;
    this.#lastNewAnswerAt = platform.clock.monotonic();
    this.#callAll();
    if (!parts.raft.isHeld) return;
    const loader = new MetadataLoader({ clock: platform.clock, log: parts.log });
    void parts.raft.replay(loader).then(
      () => this.#useStoredImage(loader.image),
      // This broker has found a leader, which has truncated the log.
      () => this.#useStoredImage(image()),
    );
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Why the only voter does not lead yet; undefined for any other broker. */
  explainWait(): string | undefined {
    if (!this.#options.parts.raft.isHeld) return undefined;
    const later = this.#findLaterPeer();
    if (later !== undefined)
      return `the data directory is an older copy: broker ${later.id} has later metadata, so this broker waits for a controller. If none can be elected, see "quorum recover --help"`;
    const silent = this.#silentPeers().map(formatAddress).join(', ') || 'its peers';
    return `this broker is the only voter, and waits for ${silent} to confirm that its data directory is no older copy. If a broker is gone for good, remove it from --peers`;
  }

  /** Handles CompareClusters. */
  async respond({ sender, claimed }: RequestOf<typeof compareClusters>): Promise<ResponseInput<typeof compareClusters>> {
    const own = await this.#describeSelf();
    if (isOtherCluster(own, sender)) {
      if (yieldsToClaim(own, sender, claimed)) this.#giveWay(sender);
      // The broker that the founders have waited for may be back. Only a call to its address in `--peers` can prove that.
      else if (own.isFounding && sender.sinceMs < own.sinceMs) this.#callPeersNow();
    } else if (claimed.id === own.id && this.#leadsOlderCopy(sender)) {
      this.#giveWay(sender);
    }
    return { errorCode: 'NONE', responder: own };
  }

  #useStoredImage(image: MetadataImage): void {
    this.#storedImage = image;
    this.#decide();
  }

  #callAll(): void {
    const { platform, parts, peers, hasJoined } = this.#options;
    const { raft } = parts;
    if (this.#isStopped) return;
    this.#timer = platform.clock.after(raft.isHeld ? heldIntervalMs : intervalMs, () => this.#callAll());
    if (!raft.isFormed) return;
    for (const member of this.#findMissingMembers())
      for (const address of this.#findPeersOf(member)) this.#inBackground(this.#claim(address, member));
    if (hasJoined()) this.#rememberPeers();
    if (!hasJoined() || raft.isFounding) for (const address of peers) this.#inBackground(this.#ask(address));
    this.#decide();
  }

  #callPeersNow(): void {
    const { parts, peers } = this.#options;
    for (const address of peers) {
      parts.client.resetBackoff({ id: 'anyone', address });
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
    this.#inBackground(writeJsonWithChecksum(platform.disk, `${parts.logDirectory.path}/${peersFile}`, { addresses }));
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
    const outcome = yieldsToClaim(other, own, member) ? 'it joins this cluster, or stops' : 'clients that connect to it use that cluster';
    const fields = { address: formatAddress(address), clusterId: other.clusterId };
    this.#options.parts.log.warn(fields, `a broker of another cluster runs at the address of broker ${member.id}: ${outcome}`);
  }

  async #ask(address: Address): Promise<void> {
    const { platform, parts, image } = this.#options;
    const { own, other } = (await this.#call(address, nobody)) ?? {};
    if (own === undefined || other === undefined) return;
    if (!this.#answers.has(address)) this.#lastNewAnswerAt = platform.clock.monotonic();
    this.#answers.set(address, other);
    const isMember = (id: number) => image().brokers.get(id) !== undefined || parts.raft.voters.some((voter) => voter.id === id);
    if (other === 'unknown' || !own.isFounding || !isOtherCluster(own, other) || isMember(other.id)) this.#decide();
    else if (yieldsToLateBroker(own, other, image().topics.size > 0)) this.#giveWay({ ...other, ...address });
    else await this.#claim(address, other);
  }

  /** @returns undefined if there is no response, or if the same request is in flight */
  async #call(address: Address, claimed: Member): Promise<{ own: Standing; other: Standing | 'unknown' } | undefined> {
    const key = `${claimed.id} ${formatAddress(address)}`;
    if (this.#calling.has(key)) return undefined;
    this.#calling.add(key);
    try {
      const own = await this.#describeSelf();
      const options = { channel: 'identity', timeoutMs: requestTimeoutMs };
      const other = await this.#options.parts.client
        .send({ id: 'anyone', address }, compareClusters, { sender: own, claimed }, options)
        .then(
          ({ errorCode, responder }) => (errorCode === 'NONE' ? responder : undefined),
          (error: unknown) => {
            if (error instanceof NetworkError) return undefined;
            if (error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION') return 'unknown' as const;
            throw error;
          },
        );
      return other && { own, other };
    } finally {
      this.#calling.delete(key);
    }
  }

  /** Lets the only voter lead, or stops a broker whose data directory and `--peers` do not belong together. */
  #decide(): void {
    const { platform, parts, hasJoined } = this.#options;
    const { raft, log } = parts;
    if (this.#isStopped || hasJoined() || (raft.isHeld && this.#storedImage === undefined)) return;
    if (raft.isHeld) {
      const silent = this.#silentPeers();
      const former = this.#others.filter((address) => this.#formerPeers.includes(formatAddress(address)));
      const retired = Math.min(readGoals(this.#storedImage!).retired.size, former.filter((address) => silent.includes(address)).length);
      const waitedMs = platform.clock.monotonic() - this.#lastNewAnswerAt;
      const isConfirmed =
        this.#findLaterPeer() === undefined && mayLeadAlone({ peers: this.#others.length, silent: silent.length, retired, waitedMs });
      if (isConfirmed || this.#wasRecovered) {
        if (silent.length > 0) log.info({ silent: silent.map(formatAddress) }, 'leading without a response from all peers');
        raft.release();
        return;
      }
    } else if (raft.voters.length === 1 && raft.voters[0]!.id === raft.nodeId) {
      return;
    }
    const others = this.#others;
    // DNS may be at fault instead of `--peers`, if the metadata log has a voter with this name.
    const mayBeStale = (address: Address) => isDnsName(address.host) && raft.voters.some((voter) => isSameAddress(voter.address, address));
    if (others.length === 0 || !others.every((address) => this.#isUnrelated(address) && !mayBeStale(address))) return;
    const other = this.#answers.get(others[0]!) as Standing;
    // This broker has only heard the id of a cluster, whose founders may have given way since.
    if (raft.logEndOffset === 0n && !hasRecords(parts.logDirectory)) {
      this.#giveWay(other);
      return;
    }
    const { clusterId } = other;
    this.stop();
    this.#options.onConflict(
      new ClusterMismatchError(
        `The data directory belongs to cluster ${raft.clusterId}, but ${formatAddress(others[0]!)} belongs to cluster ${clusterId}. ` +
          'Correct --peers or --data. To join that cluster, move the data directory away, and start with a new one.',
      ),
    );
  }

  /** The addresses in `--peers` that do not lead to this broker. */
  get #others(): Address[] {
    const { parts, peers } = this.#options;
    return peers.filter((address) => {
      const answer = this.#answers.get(address);
      return !isSameAddress(address, parts.endpoints[0]!) && (typeof answer !== 'object' || answer.directoryId !== parts.raft.directoryId);
    });
  }

  #silentPeers(): Address[] {
    return this.#others.filter((address) => !this.#answers.has(address) || this.#isUnrelated(address));
  }

  /** Whether an address has another cluster. Founders do not count, because they give way to this broker or claim it. */
  #isUnrelated(address: Address): boolean {
    const answer = this.#answers.get(address);
    if (typeof answer !== 'object' || answer.clusterId === null) return false;
    return answer.clusterId !== this.#options.parts.raft.clusterId && !answer.isFounding;
  }

  /** Finds a peer which shows that the log of the only voter is an older copy. */
  #findLaterPeer(): Standing | undefined {
    const { raft } = this.#options.parts;
    const isLater = (peer: Standing) => peer.lastEpoch > this.#epochAtStart || raft.lacks(peer.committed);
    return [...this.#answers.values()].filter((peer) => peer !== 'unknown').find((peer) => this.#isWitness(peer) && isLater(peer));
  }

  /** Whether this broker leads as the only voter, although another member has committed metadata that it lacks. */
  #leadsOlderCopy(sender: Standing): boolean {
    const { raft } = this.#options.parts;
    const isOnlyVoter = raft.voters.length === 1 && raft.leader.leaderId === raft.nodeId;
    return isOnlyVoter && raft.hasCaughtUp && !this.#wasRecovered && this.#isWitness(sender) && raft.lacks(sender.committed);
  }

  /** A retired broker does not count. With another one, it may have elected a leader among the voters that it remembers. */
  #isWitness({ id, directoryId, clusterId }: Standing): boolean {
    const { parts, image } = this.#options;
    const metadata = (parts.raft.isHeld ? this.#storedImage : undefined) ?? image();
    return clusterId === parts.raft.clusterId && !isRetired(metadata, id, directoryId);
  }

  /** With `quorum recover`, the operator has decided that this log counts. */
  get #wasRecovered(): boolean {
    return this.#options.parts.raft.recordedVoters.some(({ awaited }) => awaited);
  }

  #giveWay({ clusterId, host, port, voters }: Standing): void {
    const { platform, parts, onConflict } = this.#options;
    const { logDirectory, raft, endpoints } = parts;
    if (this.#isStopped) return;
    this.stop();
    const known = [{ host, port }, ...voters].map(({ host, port }) => [formatAddress({ host, port }), { host, port }] as const);
    const addresses = [...new Map(known).values()].filter((address) => !isSameAddress(address, endpoints[0]!));
    const claim = { clusterId: clusterId!, addresses };
    // A broker that has not served needs no reminder: its next start asks its peers again.
    const saved = raft.isHeld && hasRecords(logDirectory) ? Promise.resolve() : saveClaim(platform.disk, logDirectory, claim);
    void saved.catch(ignoreError).then(() => onConflict(claimError(logDirectory, raft.clusterId, claim)));
  }

  async #describeSelf(): Promise<Standing> {
    const { raft, endpoints, logDirectory } = this.#options.parts;
    const sinceMs = BigInt(await raft.findFirstTimestamp());
    const { host, port } = endpoints[0]!;
    return {
      id: raft.nodeId,
      host,
      port,
      directoryId: raft.directoryId,
      clusterId: raft.clusterId ?? null,
      sinceMs,
      voters: raft.voters.map(({ id, address }) => ({ id, ...address })),
      isFounding: raft.isFounding,
      hasRecords: hasRecords(logDirectory),
      ...raft.position,
    };
  }
}

/** The file is only a hint: without it, the only voter waits for more peers. */
function readPeers(disk: Disk, directory: string): readonly string[] {
  try {
    return (readJsonWithChecksum(disk, `${directory}/${peersFile}`)?.['addresses'] as string[] | undefined) ?? [];
  } catch {
    return [];
  }
}
