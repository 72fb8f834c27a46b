import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { api, useLoad } from '../../api.ts';
import { TextField } from '../../components/field.tsx';
import { GoalProgress } from '../../components/goals/goal-progress.tsx';
import { PlanDialog } from '../../components/goals/plan-dialog.tsx';
import { useGoals } from '../../components/goals/use-goals.ts';
import { openDialog } from '../../components/open-dialog.tsx';
import { useMayChange } from '../../server.ts';
import type { Topic, TopicViewProps } from './types.ts';

/**
 * Shows and changes the replication factor of a topic. It is not a topic setting in Kafka, so a change is sent to the controller as a goal.
 */
export function ReplicationFactor({ topic, onChanged }: TopicViewProps): JSX.Element | null {
  const mayChange = useMayChange();
  // `goals` stays undefined if the server is a gateway, or if the user lacks DESCRIBE on the cluster. The replication factor then cannot be
  // changed.
  const { data: goals, reload } = useGoals();
  const target = goals?.replicationFactors.find((each) => each.topic === topic)?.replicationFactor;
  const { data } = useLoad((signal) => api.getTopic({ topic }, { signal }), [topic], { reloadOn: goals });
  if (data === undefined) return null;
  const refresh = () => {
    reload();
    onChanged();
  };
  return (
    <>
      <p class="replication-factor">
        <span>
          Replication factor: <strong>{data.replicationFactor}</strong>
        </span>
        {mayChange && goals !== undefined && (
          <button
            type="button"
            class="plain"
            aria-label="Change the replication factor"
            onClick={() => openDialog(<ReplicasDialog topic={data} />, refresh)}
          >
            Change
          </button>
        )}
      </p>
      {goals !== undefined && target !== undefined && <GoalProgress goals={goals} onChanged={refresh} />}
    </>
  );
}

function ReplicasDialog({ topic: { name: topic, id, replicationFactor: current } }: { topic: Topic }): JSX.Element {
  const [text, setText] = useState(String(current));
  const replicas = Number(text);
  const isValid = Number.isInteger(replicas) && replicas > 0;
  return (
    <PlanDialog
      title={`Change the replication factor of ${topic}`}
      action="Change"
      goal={isValid ? text : undefined}
      send={(options, _, request) => api.changeReplicationFactor({ topic, replicationFactor: replicas, ...options }, request)}
      fewerReplicas={() => (replicas < current ? [{ topic, from: current, to: replicas }] : [])}
      facts={() => ({ id, replicationFactor: current })}
      isApplied={async () => {
        const goal = (await api.getGoals()).replicationFactors.find((each) => each.topic === topic);
        return (goal ?? (await api.getTopic({ topic }))).replicationFactor === replicas;
      }}
    >
      <TextField
        label="Replication factor"
        type="number"
        min={1}
        hint="The number of brokers that have a copy of each partition."
        error={isValid ? undefined : 'Enter a whole number of at least 1.'}
        value={text}
        onChange={setText}
      />
    </PlanDialog>
  );
}
