import './goals.css';
import type { JSX } from 'preact';
import { api } from '../../api.ts';
import { formatCountOf } from '../../format.ts';
import { useMayChange } from '../../server.ts';
import { changeOnClick, ifMatch } from '../attempts.ts';
import { completedPart, describeWork } from './goal-words.ts';
import { MoveTable, Obstacles } from './moves.tsx';
import type { Goals } from './types.ts';

/** Shows the goals of the controller with their progress. Also shows partition reassignments that were started with Kafka's tools. */
export function GoalProgress({ goals, onChanged }: { goals: Goals; onChanged(): void }): JSX.Element | null {
  const mayChange = useMayChange();
  if (goals.done && goals.runningMoves.length === 0) return null;
  const cancel = ({ name, sendCancel }: Goal) =>
    changeOnClick(async (attempt) => {
      const result = await attempt(sendCancel(), async () => listGoals(await api.getGoals()).every((goal) => goal.name !== name));
      // Move the focus, because the button disappears. Keyboard users would otherwise start again at the top of the page.
      document.getElementById('content')?.focus();
      return `${result === undefined ? 'No longer running:' : 'Canceled'} ${name}. Completed moves stay.`;
    }, onChanged);
  const part = completedPart(goals);
  return (
    <section class="notice goal-progress" aria-label="Goals">
      {listGoals(goals).map((goal) => (
        <div class="goal" key={goal.name}>
          <strong>{goal.title}</strong>
          {mayChange && (
            <button type="button" aria-label={`Cancel ${goal.name}`} onClick={cancel(goal)}>
              Cancel
            </button>
          )}
        </div>
      ))}
      {!goals.done && (
        <>
          <progress key={part === undefined} aria-label="Progress of all goals" {...(part !== undefined && { value: part })} />
          <p>
            {goals.remainingMoves === 0 ? 'No moves are left.' : `Left: ${describeWork(goals)}.`}{' '}
            <span class="muted">The controller continues if you close this page.</span>
          </p>
        </>
      )}
      <div role="status">
        <Obstacles obstacles={goals.obstacles} />
      </div>
      <MoveTable label="Running moves" moves={goals.runningMoves} count={goals.runningMoves.length} />
    </section>
  );
}

interface Goal {
  readonly title: string;
  /** Completes "Cancel ...". */
  readonly name: string;
  sendCancel(): Promise<unknown>;
}

function listGoals({ retiring, balance, replicationFactors }: Goals): Goal[] {
  return [
    ...retiring.map((broker) => ({
      title: `Retiring broker ${broker}`,
      name: `the retirement of broker ${broker}`,
      sendCancel: () => api.cancelRetirement({ broker }, ifMatch('*')),
    })),
    ...(balance ? [{ title: 'Balancing the cluster', name: 'the balancing', sendCancel: () => api.cancelBalance({}, ifMatch('*')) }] : []),
    ...replicationFactors.map(({ topic, replicationFactor: count }) => ({
      title: `Changing ${topic} to ${formatCountOf(count, 'replica')}`,
      name: `the change of ${topic}`,
      sendCancel: () => api.cancelReplicationFactorChange({ topic }, ifMatch('*')),
    })),
  ];
}
