import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { IdMap } from '#util';
import type { Caller } from '../../requests/caller.ts';
import type { GroupService } from '../groups/group-service.ts';
import { DeadLetterTopics, type DeadLetterTopicsOptions } from './dead-letter-topics.ts';
import { type ShareCoordinatorOptions, ShareCoordinatorService } from './share-coordinator-service.ts';
import { SharePartitions } from './share-partitions.ts';
import { ShareSessions } from './share-sessions.ts';
import { nextTimeoutMs, ShareStateClient, type ShareStateClientOptions } from './share-state-client.ts';

export type ShareGroupsOptions = ShareCoordinatorOptions &
  Pick<ShareStateClientOptions, 'send'> &
  Pick<DeadLetterTopicsOptions, 'authorizer' | 'client' | 'decompression'> & { readonly groups: GroupService };

/** Serves the partitions and the stored state of share groups on this broker. The group coordinator manages their members. */
export class ShareGroups {
  readonly coordinator: ShareCoordinatorService;
  readonly states: ShareStateClient;
  readonly partitions: SharePartitions;
  readonly sessions: ShareSessions;
  /** For each group, the most recently started deletion of share partition states. The entry is removed when that deletion ends. */
  readonly deletions = new IdMap<string, Promise<void>>();

  readonly #options: ShareGroupsOptions;

  constructor(options: ShareGroupsOptions) {
    const { clock, configs, image, send, memory } = options;
    this.#options = options;
    this.coordinator = new ShareCoordinatorService(options);
    this.states = new ShareStateClient({ clock, image, send });
    this.partitions = new SharePartitions({
      clock,
      log: options.logger,
      configs,
      image,
      states: this.states,
      memory,
      deadLetters: new DeadLetterTopics(options),
    });
    this.sessions = new ShareSessions(
      {
        clock,
        maxSessions: () => configs.broker(image(), 'group.share.max.share.sessions'),
        maxLockMs: () => configs.broker(image(), 'group.share.max.record.lock.duration.ms'),
      },
      {
        ended: (memberId, key) => {
          this.partitions.find(key)?.then(
            (partition) => partition.release(memberId),
            () => {},
          );
        },
        unused: (key) => {
          this.partitions.find(key)?.then(
            async (partition) => {
              await partition.whenIdle();
              if (!this.sessions.isUsed(key)) this.partitions.closeUnused(key, partition);
            },
            () => {},
          );
        },
      },
    );
  }

  /**
   * Finds the high watermark of a partition, which another broker may lead.
   * @param startedAt monotonic time at which the client's request arrived
   * @throws KafkaError REQUEST_TIMED_OUT
   */
  async endOffsetOf(topicId: string, partition: number, startedAt: number): Promise<bigint | undefined> {
    const { clock, image, send } = this.#options;
    const topic = image().topics.byId(topicId);
    const leader = topic?.partitions[partition]?.leader ?? -1;
    if (topic === undefined || leader === -1) return undefined;
    const topics = [{ name: topic.name, partitions: [{ partitionIndex: partition, timestamp: -1n }] }];
    const response = await send(leader, listOffsets, { replicaId: -1, topics }, { timeoutMs: nextTimeoutMs(clock, startedAt) });
    const found = response.topics[0]?.partitions[0];
    return found?.errorCode === 'NONE' ? found.offset : undefined;
  }

  /**
   * Deletes the state that the share coordinators store for topics that a share group no longer reads. If the deletion fails, the group
   * coordinator still remembers these topics. The deletion resumes on the next call, or when the next member joins. Deletions for the same
   * group run one after another. Otherwise, a late request of one deletion could delete state that was created for a new member.
   * @param access an operation for which the caller is authorized on the group
   * @param startedAt monotonic time at which the client's request arrived
   * @throws KafkaError for example COORDINATOR_NOT_AVAILABLE
   */
  async deleteStates(groupId: string, access: 'read' | 'delete', startedAt: number, caller: Caller): Promise<void> {
    const { clock, groups } = this.#options;
    const earlier = this.deletions.get(groupId);
    const deletion = (async () => {
      await Promise.allSettled([earlier]);
      const topics = await groups.run(access, groupId, caller, (coordinator) => coordinator.share.listDeleting(groupId));
      if (topics.length === 0) return;
      const keys = topics.flatMap(({ topicId, partitions }) => partitions.map((partition) => ({ groupId, topicId, partition })));
      await clock.scheduler.forEach(keys, (key) => this.states.delete(key, startedAt));
      await groups.run(access, groupId, caller, (coordinator, scope) => coordinator.share.finishDeletingStates(groupId, topics, scope));
    })();
    this.deletions.set(groupId, deletion);
    try {
      await deletion;
    } finally {
      if (this.deletions.get(groupId) === deletion) this.deletions.delete(groupId);
    }
  }

  close(): void {
    this.partitions.close();
    this.coordinator.close();
  }
}
