import {
  adviseOnDisk,
  areAllDirectoriesCordoned,
  type BrokerFacts,
  currentLayout,
  describeTrouble,
  type EffectiveConfigs,
  judgeCluster,
  judgeLayout,
  type MetadataImage,
  mergeProblems,
  PartitionHealth,
  type Problem,
  replicationFactorOf,
} from '#metadata';
import type { Clock } from '#platform';
import type { Raft } from '#raft';
import type { ReplicaManager } from '#replication';
import { certificateAdvice, describeExpiry } from '#security';
import type { LogDirectory } from '#storage';
import { listFirst, pluralize } from '#text';
import type { KafkaServer } from '#transport';
import { type ClientProblems, oldClientAdvice, tooOld } from '../../requests/client-problems.ts';
import type { BrokerStatus } from '../../services/membership/broker-status.ts';
import { oncePerImage } from '../../services/membership/once-per-image.ts';
import { countPartitionsNotInSync, findAwaitedVoters, findDownVoters } from '../../services/membership/quorum-status.ts';

export interface LocalHealthOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly servers: readonly KafkaServer[];
  readonly raft: Raft;
  readonly configs: EffectiveConfigs;
  readonly logDirectory: LogDirectory;
  readonly replicaManager: Pick<ReplicaManager, 'repairs' | 'partitions' | 'describeRecordsMissingOnLeaders'>;
  readonly status: Pick<BrokerStatus, 'findController' | 'backup'> & Partial<Pick<BrokerStatus, 'explainOldCluster'>>;
  readonly clientProblems: Pick<ClientProblems, 'refusals'>;
  image(): MetadataImage;
}

const maxListedOldClients = 10;
const kindOfDiskState = { low: 'disk-almost-full', slow: 'disk-slow', full: 'disk-unwritable', hung: 'disk-unwritable' } as const;

/**
 * The problems that a broker can find without asking other brokers: its own problems, and the problems that are visible in its metadata.
 */
export class LocalHealth {
  readonly #options: LocalHealthOptions;
  readonly #countNotInSync = oncePerImage((image) => countPartitionsNotInSync(this.#options.nodeId, image));
  readonly #judgeLayout = oncePerImage((image) => judgeLayout(currentLayout(image)));
  readonly #checkPartitions = oncePerImage((image) => checkPartitions(image, this.#options.configs));

  constructor(options: LocalHealthOptions) {
    this.#options = options;
  }

  /** Describes the current problems, for the log. Omits a slow or almost full disk of this broker, because DiskMonitor logs that itself. */
  get trouble(): string | undefined {
    const own = this.ofBroker().filter(({ kind }) => kind !== 'disk-slow' && kind !== 'disk-almost-full');
    return describeTrouble(mergeProblems([own, this.ofCluster([])]));
  }

  /**
   * Returns the problems of the cluster, as this broker sees them.
   * @param silent the brokers and voters that have not responded to this broker
   */
  ofCluster(silent: readonly number[]): Problem[] {
    const { raft, status } = this.#options;
    const image = this.#options.image();
    const controller = status.findController();
    if (controller.state === 'unknown') return [{ kind: 'unknown', text: controller.why }];
    const silentControllers = silent.flatMap((id): BrokerFacts[] =>
      image.brokers.get(id) ? [] : [{ id, state: 'silent', isCordoned: false, hasSlowDisk: false }],
    );
    const problems = judgeCluster({
      brokers: [
        ...image.brokers.all().map(
          (broker): BrokerFacts => ({
            id: broker.id,
            state: broker.fenced ? 'fenced' : silent.includes(broker.id) ? 'silent' : 'running',
            isCordoned: areAllDirectoriesCordoned(broker),
            hasSlowDisk: broker.hasSlowDisk,
          }),
        ),
        ...silentControllers,
      ],
      noController: controller.state === 'missing' ? controller.why : undefined,
      voters: {
        count: raft.committedVoters.length,
        down: findDownVoters({ committedVoters: raft.committedVoters, silentVoters: [...raft.silentVoters, ...silent] }, image),
      },
      partitions: this.#checkPartitions(image),
      layout: this.#judgeLayout(image),
    });
    for (const broker of findAwaitedVoters(raft.committedVoters, image))
      problems.push({ kind: 'not-voting', broker, text: `broker ${broker} is not a voter of the metadata quorum yet` });
    return problems;
  }

  /** The problems that only this broker can know. Other brokers ask for them. */
  ofBroker(): Problem[] {
    const { nodeId, clock, servers, logDirectory, replicaManager, status, clientProblems, image } = this.#options;
    const problems: Problem[] = [];
    const add = (kind: Problem['kind'], text: string | undefined | false, advice?: string) => {
      if (text) problems.push({ kind, broker: nodeId, text: `on broker ${nodeId}, ${text}`, advice });
    };
    const { state, problem } = logDirectory.monitor;
    const isKnownAsSlow = state === 'slow' && image().brokers.get(nodeId)?.hasSlowDisk;
    if (logDirectory.state === 'offline') add('disk-unwritable', `${logDirectory.path} is offline`, adviseOnDisk('disk-unwritable'));
    else if (state !== 'ok' && !isKnownAsSlow) add(kindOfDiskState[state], problem, adviseOnDisk(kindOfDiskState[state]));
    add('size-limit', logDirectory.retention.status?.problem, adviseOnDisk('size-limit'));
    const offline = replicaManager.partitions.offline.size;
    add(
      'offline-replicas',
      offline > 0 && `${pluralize(offline, 'replica')} cannot be used`,
      "The broker's log has the names and reasons.",
    );
    add('missing-records', replicaManager.describeRecordsMissingOnLeaders());
    add('damaged-records', replicaManager.repairs.describe());
    const losses = logDirectory.quarantine.losses.map(({ partition, reason }) => `${partition} (${reason})`);
    add(
      'possible-loss',
      losses.length > 0 && `replicas may have lost acknowledged records: ${listFirst(losses, 3)}`,
      logDirectory.quarantine.adviceOnLosses,
    );
    add('broker-down', status.explainOldCluster?.());
    add('clock-jump', logDirectory.retentionClock.problem);
    add('bucket-unusable', status.backup?.trouble);
    for (const { listener, certificateExpiresAt = Number.POSITIVE_INFINITY } of servers) {
      const expiry = describeExpiry(certificateExpiresAt - clock.now());
      add('certificate-expires', expiry && `the certificate of listener ${listener.name} ${expiry}`, certificateAdvice);
    }
    const oldClients = clientProblems.refusals().filter(({ reason }) => reason.startsWith(tooOld));
    const listed = oldClients.slice(0, maxListedOldClients).map(({ address, reason }) => `a client at ${address} ${reason}`);
    if (oldClients.length > listed.length) listed.push('more clients are too old for Kafka 4. GET /v1/clients lists them');
    for (const [index, text] of listed.entries()) add('old-client', text, index === listed.length - 1 ? oldClientAdvice : undefined);
    return [...problems, ...(status.backup?.monitor.findProblems() ?? [])];
  }

  /** The counts in /readyz. The cluster-wide partition counts are null while the metadata may be stale. */
  counts() {
    const { raft, status } = this.#options;
    const image = this.#options.image();
    const partitions = status.findController().state === 'found' ? this.#checkPartitions(image) : undefined;
    return {
      partitionsWithoutLeader: partitions?.withoutLeader.count ?? null,
      partitionsBelowMinIsr: partitions?.belowMinIsr.count ?? null,
      partitionsUnderReplicated: partitions?.underReplicated.count ?? null,
      // Report whether this broker is a voter, so that the operator knows when to replace the next disk. A broker with a new disk has
      // recovered only when it is a voter again and is back in all its ISRs.
      votes: raft.isVoter,
      partitionsNotInSync: this.#countNotInSync(image),
    };
  }
}

function checkPartitions(image: MetadataImage, configs: EffectiveConfigs): PartitionHealth {
  const health = new PartitionHealth();
  for (const { name, partitions } of image.topics.all()) {
    /** Caches min.insync.replicas by replication factor, because parsing the setting for each partition would be slow. */
    const minimums: number[] = [];
    for (const partition of partitions) {
      const factor = replicationFactorOf(partition);
      health.add(name, partition, factor, () => (minimums[factor] ??= configs.minInsyncReplicasWith(image, name, factor)));
    }
  }
  return health;
}
