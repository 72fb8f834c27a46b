import type { Raft } from '#raft';
import { Violation } from '../violation.ts';
import type { Hosts } from './hosts.ts';
import { type Copy, describeRecord, type LastCopyChecker } from './last-copy.ts';
import { type Acknowledged, topicName } from './writer.ts';

/** Brokers that have been running and connected for this long have compared their logs, and called each other. */
const contactMs = 6000;
/** How long new brokers must wait for a silent address before they form a cluster. */
const foundingWaitMs = 10_000;

/** Checks that an acknowledged offset means one record (C1), and that the brokers of one address list form one cluster (C2). */
export class OneHistoryChecker {
  readonly #hosts: Hosts;
  readonly #lastCopy: LastCopyChecker;
  readonly #note: (what: string) => void;
  readonly #byOffset = new Map<string, Acknowledged>();
  /** The partitions with two histories, because no reachable disk could reveal a rollback. */
  readonly #forks = new Set<string>();
  readonly #clusterIds = new Set<string>();
  /** Since when two brokers have been in different clusters. */
  readonly #apartSince = new Map<string, number>();

  /** The metadata that the controller of each cluster has committed. */
  readonly #committed = new Map<string | undefined, Raft['position']['committed']>();
  /** Whether a majority of the voters has forgotten committed metadata. It then no longer knows which replicas have all records. */
  #isMetadataRolledBack = false;

  constructor(hosts: Hosts, lastCopy: LastCopyChecker, note: (what: string) => void) {
    this.#hosts = hosts;
    this.#lastCopy = lastCopy;
    this.#note = note;
  }

  #isForked({ topicId, partition }: Acknowledged): boolean {
    return this.#forks.has(`${topicId}/${partition}`);
  }

  add(record: Acknowledged): void {
    const partition = `${record.topicId}/${record.partition}`;
    const earlier = this.#byOffset.get(`${partition}/${record.offset}`);
    this.#byOffset.set(`${partition}/${record.offset}`, record);
    if (earlier === undefined || this.#isForked(record)) return;
    const evidence = this.#findEvidence(earlier, record.by);
    if (evidence !== undefined)
      throw new Violation('C1', `${record.by} reuses the offset of ${describeRecord(earlier)}, although ${evidence}`);
    this.#forks.add(partition);
    this.#note('rollbacks that no reachable disk could reveal');
  }

  /** Call this every few hundred milliseconds. */
  checkClusters(): void {
    const hosts = this.#hosts;
    const { cluster, nowMs } = hosts;
    const ready = cluster.running.filter(({ name }) => hosts.isReady(name));
    for (const { name, raft } of cluster.running) if (raft.clusterId !== undefined) this.#checkBootstrap(name, raft.clusterId);
    this.#watchMetadata();
    const apart = new Map<string, number>();
    for (const one of ready) {
      for (const other of ready.filter(
        ({ name }) => name !== one.name && Math.min(hosts.reachableMs(name), hosts.reachableMs(one.name)) > 0,
      )) {
        // Somebody must know that the two belong together.
        const isMember = one.broker.cluster.metadata.brokers.get(other.raft.nodeId) !== undefined;
        const areBothControllers = [one, other].every(({ raft }) => raft.leader.leaderId === raft.nodeId);
        if (!isMember || (one.raft.clusterId === other.raft.clusterId && !areBothControllers)) continue;
        const key = `${one.name} and ${other.name}`;
        apart.set(key, this.#apartSince.get(key) ?? nowMs);
        if (nowMs - apart.get(key)! > contactMs) throw new Violation('C2', `${key} have been ready in two clusters for ${contactMs} ms`);
      }
    }
    this.#apartSince.clear();
    for (const [key, sinceMs] of apart) this.#apartSince.set(key, sinceMs);
  }

  #watchMetadata(): void {
    for (const { raft } of this.#hosts.cluster.running) {
      if (raft.leader.leaderId !== raft.nodeId || !raft.hasCaughtUp) continue;
      const known = this.#committed.get(raft.clusterId);
      const { committed } = raft.position;
      const isRolledBack = known !== undefined && raft.lacks(known);
      // The controller of an earlier epoch may only be cut off.
      if (
        isRolledBack &&
        this.#hosts.linkOf(this.#hosts.cluster.hostNameOf(raft.nodeId)!) !== undefined &&
        raft.leader.leaderEpoch < known.epoch
      )
        continue;
      this.#isMetadataRolledBack ||= isRolledBack;
      this.#committed.set(raft.clusterId, committed);
    }
  }

  #checkBootstrap(name: string, clusterId: string): void {
    const hosts = this.#hosts;
    if (this.#clusterIds.has(clusterId)) return;
    this.#clusterIds.add(clusterId);
    if (this.#clusterIds.size > 1) this.#note('further clusters formed');
    const owner = hosts.cluster.peersOf(name).find((peer) => ![undefined, clusterId].includes(hosts.clusterIdOn(peer)));
    if (owner !== undefined && hosts.uptimeMs(name) < foundingWaitMs - 1000 && hosts.cluster.peersOf(name).length > 0)
      throw new Violation('C2', `${name} has formed a cluster without waiting for ${owner}, which has one`);
  }

  /** Says which disk could have prevented that the leader reuses the offset of a record; undefined if there was none. */
  #findEvidence(record: Acknowledged, leader: string): string | undefined {
    const hosts = this.#hosts;
    const copies = this.#lastCopy.records.has(record.id) ? (this.#lastCopy.findCopies().get(record.id) ?? []) : [];
    this.#watchMetadata();
    // A replica that was moved away may never have reached the leader.
    const follows = (host: string) => hosts.cluster.broker(host)?.partitions.replica(topicName, record.partition) !== undefined;
    const isGivenUp = ({ host, place, path }: Copy) => place === 'quarantine' && follows(host) && !this.#lastCopy.spareFiles.has(path);
    const givenUp = this.#isMetadataRolledBack ? undefined : copies.find(isGivenUp);
    if (givenUp !== undefined) return `${givenUp.host} had it, and has quarantined it`;
    // One broker must not be able to stop a quorum of several voters, even if they are restored.
    if (this.#isMetadataRolledBack && (hosts.cluster.broker(leader)?.raft.voters.length ?? 0) > 1) return undefined;
    // A broker without --peers knows nobody whom it could ask, and a cut link hides the others.
    const couldAsk = hosts.cluster.peersOf(leader).length > 0 && hosts.linkOf(leader) === undefined && hosts.linkAgeMs(leader) > contactMs;
    if (!couldAsk && hosts.reachableMs(leader) < contactMs) return undefined;
    const reachable = copies.find(({ host, place }) => place === 'log' && hosts.reachableMs(host) >= contactMs && hosts.isReady(host));
    return reachable && `${reachable.host} has it`;
  }
}
