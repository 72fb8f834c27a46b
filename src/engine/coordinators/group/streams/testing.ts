import { withDefaults } from '#protocol';
import { type StreamsGroupHeartbeatRequestInput, streamsGroupHeartbeat } from '#protocol/apis/streams-group-heartbeat.ts';
import { mergeAssignments } from '../modern/assignment.ts';
import type { TestCoordinator } from '../testing.ts';
import type { StreamsHeartbeatResult } from './streams-requests.ts';
import { type TaskLists, toTaskLists, toTasks } from './tasks.ts';
import type { Subtopology } from './topology/topology.ts';

type TestTopic = string | readonly [name: string, partitions: number];

/** Creates a subtopology for a test. A topic without a number of partitions gets it from the coordinator. */
export function createSubtopology(
  subtopologyId: string,
  topics: {
    readonly sources?: readonly string[];
    readonly repartitioned?: readonly TestTopic[];
    readonly sinks?: readonly string[];
    readonly changelogs?: readonly TestTopic[];
    readonly copartitioned?: { readonly sources: readonly number[]; readonly repartitioned: readonly number[] };
  },
): Subtopology {
  const toTopic = (topic: TestTopic) => {
    const [name, partitions] = typeof topic === 'string' ? [topic, 0] : topic;
    return { name, partitions, replicationFactor: 0, topicConfigs: [] };
  };
  const { sources = [], repartitioned = [], sinks = [], changelogs = [], copartitioned } = topics;
  return {
    subtopologyId,
    sourceTopics: [...sources],
    sourceTopicRegex: [],
    repartitionSourceTopics: repartitioned.map(toTopic),
    repartitionSinkTopics: [...sinks],
    stateChangelogTopics: changelogs.map(toTopic),
    copartitionGroups:
      copartitioned === undefined
        ? []
        : [{ sourceTopics: [...copartitioned.sources], sourceTopicRegex: [], repartitionSourceTopics: [...copartitioned.repartitioned] }],
  };
}

const noTasks: TaskLists = { activeTasks: [], standbyTasks: [], warmupTasks: [] };

/** A streams group member that accepts each new assignment immediately. Its next heartbeat confirms which tasks it has closed. */
export class TestStreamThread {
  /** Can be replaced after a failover. */
  groups: TestCoordinator;
  readonly memberId: string;
  readonly processId: string;
  readonly #options: Partial<StreamsGroupHeartbeatRequestInput>;
  epoch = 0;
  /** The last assignment that the member has received. */
  tasks = noTasks;
  /** Also contains the tasks that the member has not closed yet. */
  running = noTasks;
  status: readonly number[] = [];
  intervalMs = 0;

  /** @param options fields of every heartbeat, such as the process id */
  constructor(groups: TestCoordinator, memberId: string, options: Partial<StreamsGroupHeartbeatRequestInput> = {}) {
    this.groups = groups;
    this.memberId = memberId;
    this.processId = options.processId ?? memberId;
    this.#options = { ...options, processId: this.processId };
  }

  /** Sends a heartbeat. @returns the response, or the name of the error */
  heartbeat(options: Partial<StreamsGroupHeartbeatRequestInput> = {}): StreamsHeartbeatResult | string {
    const result = this.loseResponse(options);
    if (typeof result === 'string') return result;
    const { response } = result;
    this.epoch = response.memberEpoch;
    this.status = response.status!.map(({ statusCode }) => statusCode);
    this.intervalMs = response.heartbeatIntervalMs;
    const { activeTasks, standbyTasks, warmupTasks } = response;
    if (activeTasks == null) return result;
    this.tasks = { activeTasks, standbyTasks: standbyTasks!, warmupTasks: warmupTasks! };
    this.running = toTaskLists(mergeAssignments(toTasks(this.running), toTasks(this.tasks)));
    return result;
  }

  /** Sends a heartbeat, but ignores the response. */
  loseResponse(options: Partial<StreamsGroupHeartbeatRequestInput> = {}): StreamsHeartbeatResult | string {
    const topology = { epoch: 0, subtopologies: [createSubtopology('0', { sources: ['orders'] })] };
    this.running = this.tasks;
    const { memberEpoch = this.epoch } = options;
    const request = withDefaults(streamsGroupHeartbeat.request, {
      groupId: 'app',
      memberId: this.memberId,
      memberEpoch,
      endpointInformationEpoch: 0,
      ...toTaskLists(toTasks(memberEpoch === 0 ? noTasks : this.running)),
      ...(memberEpoch === 0 ? { rebalanceTimeoutMs: 30_000, topology } : {}),
      ...this.#options,
      ...(memberEpoch === 0 ? {} : { topology: null }),
      ...options,
    });
    const caller = { clientId: 'client', clientHost: '/10.0.0.7' };
    const { response, error } = this.groups.request((core, scope) => core.streams.heartbeat(request, caller, scope));
    return error?.errorName ?? response!;
  }

  /** Gives up all tasks after an error. The next heartbeat joins again. */
  reset(): void {
    this.epoch = 0;
    this.tasks = noTasks;
    this.running = noTasks;
  }

  /** The assigned active tasks, for example `0_1` for partition 1 of subtopology 0. */
  get active(): string[] {
    return listTasks(this.tasks.activeTasks);
  }

  get standby(): string[] {
    return listTasks(this.tasks.standbyTasks);
  }
}

/** Formats tasks like `0_1`, for partition 1 of subtopology 0. */
export function listTasks(tasks: TaskLists['activeTasks']): string[] {
  return tasks.flatMap(({ subtopologyId, partitions }) => partitions.map((partition) => `${subtopologyId}_${partition}`)).sort();
}
