import { countSpareVoters, mergeProblems, type Problem, withoutNames } from '#metadata';
import { type Clock, NetworkError, sleep } from '#platform';
import { KafkaError } from '#protocol';
import { describeHealth } from '#protocol/extensions/describe-health.ts';
import type { Raft } from '#raft';
import { getOrInsert } from '#util';
import { handler } from '../../requests/handler.ts';
import type { LocalCluster } from '../../requests/local-cluster.ts';
import type { BrokerStatus } from '../../services/membership/broker-status.ts';
import type { ReportReader } from '../report-request.ts';
import type { HealthSource } from './health-source.ts';
import type { LocalHealth } from './local-health.ts';
import { RecentAnswer } from './recent-answer.ts';

const brokerIntervalMs = 1_000;
const groupIntervalMs = 5_000;
/**
 * Timeouts of the health check. `groupWaitMs` limits the check of the groups, so that a report is ready before the requesting broker times
 * out. `brokerWaitMs` limits the wait for other brokers' reports, so that a client with a 3 s timeout gets a response.
 */
const groupWaitMs = 500;
const brokerWaitMs = 2_000;
const electionPollMs = 50;

/** A registered broker, or a voter that is only a controller. */
type Node = { readonly id: number; readonly fenced?: boolean };

export interface ClusterHealthOptions {
  readonly raft: Pick<Raft, 'voters'>;
  readonly local: LocalHealth;
  readonly status: Pick<BrokerStatus, 'findController'>;
  readonly clock: Clock;
  cluster(): LocalCluster;
  readonly readReport: ReportReader;
  hasGroups(): boolean;
}

/**
 * The single health check of the cluster. Combines the problems that are visible in the metadata with the problems that each broker reports
 * about itself and its groups. Any broker can return the whole result, and asks the other brokers only on demand.
 */
export class ClusterHealth implements HealthSource {
  readonly #options: ClusterHealthOptions;
  readonly #groups: RecentAnswer<Problem[]>;
  /**
   * Cached reports, keyed by the broker's object in the metadata image. That object is replaced when the broker restarts or is unfenced,
   * which invalidates the cached report.
   */
  readonly #reports = new WeakMap<Node, RecentAnswer<readonly Problem[]>>();

  constructor(options: ClusterHealthOptions) {
    this.#options = options;
    this.#groups = new RecentAnswer(options.clock, groupIntervalMs, async () => {
      if (!options.hasGroups()) return [];
      const { findGroupProblems } = await import('./group-problems.ts');
      return findGroupProblems(options.cluster(), options.cluster().nodeId);
    });
  }

  async read(waitMs = brokerWaitMs): Promise<{ controllerId: number | null; problems: Problem[] }> {
    const { local, status, raft, clock } = this.#options;
    const deadline = clock.monotonic() + waitMs;
    const cluster = this.#options.cluster();
    const { brokers } = cluster.metadata;
    const controllers = raft.voters.filter(({ id, awaited }) => !awaited && brokers.get(id) === undefined);
    const others = [...brokers.all(), ...controllers].filter(({ id }) => id !== cluster.nodeId);
    const [own, reports] = await Promise.all([this.report(waitMs), Promise.all(others.map((broker) => this.#ask(broker, waitMs)))]);
    const silent = reports.filter(({ isSilent }) => isSilent).map(({ id }) => id);
    // Wait for an election that can succeed, because the short gap after a controller's clean stop is no failure.
    const canElect = countSpareVoters(raft.voters.length, raft.voters.filter(({ id }) => silent.includes(id)).length) >= 0;
    while (canElect && status.findController().state === 'missing' && clock.monotonic() < deadline) await sleep(clock, electionPollMs);
    const controller = status.findController();
    const controllerId = controller.state === 'found' ? controller.id : null;
    // Put the controller's report first, because only the controller knows why the backup has stopped.
    const all = [{ id: cluster.nodeId, problems: own }, ...reports].sort((a, b) => +(b.id === controllerId) - +(a.id === controllerId));
    return { controllerId, problems: mergeProblems([...all.map(({ problems }) => problems), local.ofCluster(silent)]) };
  }

  async report(waitMs = groupWaitMs): Promise<Problem[]> {
    const { local, cluster } = this.#options;
    const ofGroups = await this.#groups.read(Math.min(waitMs, groupWaitMs));
    const broker = cluster().nodeId;
    return [...local.ofBroker(), ...(ofGroups ?? [{ kind: 'unknown', broker, text: `broker ${broker} is still checking its groups` }])];
  }

  async #ask(broker: Node, waitMs: number): Promise<{ id: number; problems: readonly Problem[]; isSilent?: boolean }> {
    const { clock, readReport } = this.#options;
    const { id, fenced } = broker;
    const create = () => new RecentAnswer(clock, brokerIntervalMs, () => readReport(id, 'problems', {}) as Promise<Problem[]>);
    // A fenced broker is already reported as a problem. Ask it anyway, because it may know the reason, such as a hung disk.
    const unknown = (why: string): Problem[] => (fenced ? [] : [{ kind: 'unknown', broker: id, text: `broker ${id} ${why}` }]);
    try {
      return { id, problems: (await getOrInsert(this.#reports, broker, create).read(waitMs)) ?? unknown('has not reported its state yet') };
    } catch (error) {
      if (error instanceof NetworkError) return { id, problems: [], isSilent: true };
      if (error instanceof KafkaError) return { id, problems: unknown(`cannot report its state (${error.errorName})`) };
      throw error;
    }
  }
}

/**
 * DescribeHealth: returns the problems of the cluster to any client. The names of topics, groups and paths are included only if the client
 * may describe the cluster.
 */
export const handleDescribeHealth = handler(
  describeHealth,
  { versions: '0', access: 'per resource' },
  async (_request, { caller }, { health }: { health: Pick<HealthSource, 'read'> }) => {
    const { controllerId, problems } = await health.read();
    const hasNames = caller.mayAsFilter('describe', 'cluster');
    const shown = (hasNames ? problems : withoutNames(problems)).map((problem) => ({ ...problem, broker: problem.broker ?? -1 }));
    return { errorCode: 'NONE' as const, controllerId: controllerId ?? -1, hasNames, problems: shown };
  },
);
