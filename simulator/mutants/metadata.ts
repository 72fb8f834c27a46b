import { ImageBuilder } from '#metadata/image/image-builder.ts';
import { NetworkError } from '#platform';
import { Raft } from '#raft';
import { RaftContext } from '#raft/context.ts';
import { Leader } from '#raft/leader.ts';
import { ReplicaManager } from '#replication';
import { LogDirectory, type PartitionLog } from '#storage';
import { LocalCluster } from '../../src/engine/broker/requests/local-cluster.ts';
import { EffectiveConfigs } from '../../src/engine/metadata/configs/effective-configs.ts';
import { LocalLogs } from '../../src/engine/replication/local-logs.ts';
import { type Mutant, replaceGetter, replaceMethod } from './mutant.ts';
import { removeBaseOffset } from './producers.ts';

export const metadataMutants: Readonly<Record<string, Mutant>> = {
  'refused-vote-is-granted': {
    breaks: 'a vote response grants the vote although the voter has refused it',
    plant() {
      replaceMethod(
        Raft.prototype,
        'vote',
        (vote) =>
          async function (this: Raft, request: unknown) {
            const response = await vote.call(this, request);
            for (const { partitions } of response.topics) for (const partition of partitions) partition.voteGranted = true;
            return response;
          },
      );
    },
  },
  'minority-elects': {
    breaks: 'after the founding of a cluster, a candidate needs one vote less than a majority',
    plant() {
      replaceMethod(
        RaftContext.prototype,
        'quorumSize',
        (quorumSize) =>
          function (this: RaftContext) {
            return quorumSize.call(this) - (this.initialVotersCommitted && !(this.current instanceof Leader) ? 1 : 0);
          },
      );
    },
  },
  'metadata-offset-wraps': {
    breaks: 'the offset of the metadata image starts again at 0',
    plant() {
      replaceMethod(
        ImageBuilder.prototype,
        'finish',
        (finish) =>
          function (this: ImageBuilder, position: { offset: bigint }) {
            return finish.call(this, { ...position, offset: position.offset % 32n });
          },
      );
    },
  },
  'min-isr-of-all-replicas': {
    breaks: 'the controller fills the ELR as soon as one replica is out of sync',
    plant() {
      replaceMethod(EffectiveConfigs.prototype, 'minInsyncReplicasWith', () => (_image, _topic, replicationFactor) => replicationFactor);
    },
  },
  'elect-anybody': {
    breaks: 'a replica outside the ISR and ELR becomes leader if no other replica is live',
    plant() {
      replaceMethod(
        EffectiveConfigs.prototype,
        'topic',
        (topic) =>
          function (this: EffectiveConfigs, ...args: unknown[]) {
            return args[2] === 'unclean.leader.election.enable' ? 'true' : topic.apply(this, args);
          },
      );
    },
  },
  'min-isr-of-one-in-the-controller': {
    breaks: 'the controller leaves the ELR empty, as if min.insync.replicas were 1, and leaders accept records with one in-sync replica',
    plant() {
      replaceMethod(EffectiveConfigs.prototype, 'minInsyncReplicasWith', () => () => 1);
    },
  },
  'in-service-before-caught-up': {
    breaks: 'a broker reports a metadata offset to the controller before it has opened the new replicas',
    plant() {
      replaceGetter(ReplicaManager.prototype, 'appliedOffset', () => () => 2n ** 50n);
    },
  },
  'reuse-by-name': {
    breaks: 'the log of a deleted topic is reused for the next topic with the same name',
    plant() {
      const openedLogs = new Set<PartitionLog>();
      replaceMethod(LogDirectory.prototype, 'deletePartition', () => () => Promise.resolve());
      replaceMethod(
        LocalLogs.prototype,
        'open',
        (open) =>
          function (this: LocalLogs & { logs?: never }, topic: { id: string; name: string }, ...rest: unknown[]) {
            for (const log of openedLogs) if (log.topic === topic.name) Object.defineProperty(log, 'topicId', { value: topic.id });
            return open.call(this, topic, ...rest).then((log: PartitionLog) => {
              openedLogs.add(log);
              return log;
            });
          },
      );
    },
  },
};

export const httpMutants: Readonly<Record<string, Mutant>> = {
  'http-sends-again': {
    breaks: 'the HTTP API sends a message to the leader again although the first attempt may have been appended',
    plant() {
      replaceMethod(
        LocalCluster.prototype,
        'send',
        (send) =>
          function (this: LocalCluster, to: unknown, api: { name: string }, ...rest: unknown[]) {
            const sent = send.call(this, to, api, ...rest) as Promise<unknown>;
            if (api.name !== 'Produce') return sent;
            return sent.catch((error: unknown) => {
              if (error instanceof NetworkError) return send.call(this, to, api, ...rest);
              throw error;
            });
          },
      );
    },
  },
  'http-forgets-the-append': {
    breaks:
      'the HTTP API reports that a message was not appended although the leader appended it before it lost its leadership (KAFKA-13574)',
    plant() {
      replaceMethod(
        LocalCluster.prototype,
        'send',
        (send) =>
          async function (this: LocalCluster, to: unknown, api: { name: string }, ...rest: unknown[]) {
            const response = await send.call(this, to, api, ...rest);
            return api.name === 'Produce' ? removeBaseOffset(response) : response;
          },
      );
    },
  },
  'http-unknown-is-refused': {
    breaks: 'the HTTP API reports that a message was rejected although it may have been appended',
    plant() {
      replaceMethod(
        LocalCluster.prototype,
        'send',
        (send) =>
          function (this: LocalCluster, to: unknown, api: { name: string }, ...rest: unknown[]) {
            return (send.call(this, to, api, ...rest) as Promise<unknown>).catch((error: unknown) => {
              throw api.name === 'Produce' && error instanceof NetworkError ? new NetworkError('ECONNREFUSED', error.message) : error;
            });
          },
      );
    },
  },
};
