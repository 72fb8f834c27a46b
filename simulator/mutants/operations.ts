import { ControllerService, type ControllerState, readGoals } from '#metadata';
import type { Address } from '#platform';
import { metadataTopicName, Raft } from '#raft';
import { BrokerClient, type Peer } from '#transport';
import { finishSteps, type Steps } from '#util';
import type { Decision } from '../../src/engine/metadata/controller/state.ts';
import { Draft } from '../../src/engine/metadata/goals/draft.ts';
import type { Layout } from '../../src/engine/metadata/goals/layout.ts';
import type { Step } from '../../src/engine/metadata/goals/next-step.ts';
import { type Mutant, replaceMethod } from './mutant.ts';

type Decide = (state: ControllerState) => Decision<Step | undefined> | Steps<Decision<Step | undefined>>;

export const operationsMutants: Readonly<Record<string, Mutant>> = {
  'anyone-may-answer': {
    breaks: 'a broker does not check who has answered at the address of another broker',
    plant() {
      replaceMethod(
        BrokerClient.prototype,
        'send',
        (send) =>
          function (this: BrokerClient, to: Address | Peer, ...rest: unknown[]) {
            return send.call(this, 'host' in to ? to : to.address, ...rest);
          },
      );
    },
  },
  'unregister-while-moving': {
    breaks: 'a dead, retiring broker is unregistered as soon as its moves have started',
    plant() {
      replaceMethod(
        ControllerService.prototype,
        'change',
        (change) =>
          function (this: ControllerService, decide: Decide) {
            return change.call(this, (state: ControllerState) => {
              const decided = decide(state);
              const { records, response } = 'records' in decided ? decided : finishSteps(decided);
              const broker = state.image.brokers.get(readGoals(state.image).retiring[0] ?? -1);
              if (!broker?.fenced || !response?.started?.length) return { records, response };
              const value = { brokerId: broker.id, brokerEpoch: broker.epoch };
              return { records: [...records, { name: 'UnregisterBrokerRecord', value }], response };
            });
          },
      );
    },
  },
  'racks-ignored': {
    breaks: 'the planner does not know the racks',
    plant() {
      replaceMethod(
        Draft,
        'of',
        (of) => (layout: Layout) => of({ ...layout, brokers: layout.brokers.map((each) => ({ ...each, rack: null })) }),
      );
    },
  },
  'replicas-not-replaced': {
    breaks: 'the planner drops the replicas of a retiring broker, instead of moving them',
    plant() {
      replaceMethod(Draft, 'of', (of) => ({ brokers, partitions }: Layout) => {
        const stays = (id: number) => brokers.some((broker) => broker.id === id && !broker.isRetiring);
        const reduced = partitions.map((each) => ({ ...each, replicationFactor: each.replicas.filter(stays).length || 1 }));
        return of({ brokers, partitions: reduced });
      });
    },
  },
  'voter-without-majority': {
    breaks: 'instead of a dead voter, the controller removes a running one that the majority needs',
    plant() {
      replaceMethod(
        Raft.prototype,
        'removeRaftVoter',
        (remove) =>
          async function (this: Raft, request: { voterId: number }) {
            const described = await this.describeQuorum({
              topics: [{ topicName: metadataTopicName, partitions: [{ partitionIndex: 0 }] }],
            });
            const voters = described.topics[0]!.partitions[0]!.currentVoters;
            const now = Math.max(...voters.map(({ lastFetchTimestamp }) => Number(lastFetchTimestamp)));
            const running = voters.filter(({ lastFetchTimestamp }) => now - Number(lastFetchTimestamp) < 2000);
            const victim = running.find(({ replicaId }) => replicaId !== this.nodeId);
            if (victim === undefined || running.some(({ replicaId }) => replicaId === request.voterId)) return remove.call(this, request);
            return remove.call(this, { ...request, voterId: victim.replicaId, voterDirectoryId: victim.replicaDirectoryId });
          },
      );
    },
  },
};
