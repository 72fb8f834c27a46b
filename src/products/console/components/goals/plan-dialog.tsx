import './goals.css';
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { RequestOptions } from '#http/client/index.ts';
import { type Facts, formatBytes } from '#text';
import { useLoad } from '../../api.ts';
import { formatCount } from '../../format.ts';
import { ifMatch, isRefusal } from '../attempts.ts';
import { Choice } from '../choice.tsx';
import { DataTable } from '../data-table.tsx';
import { Dialog, type Submit } from '../dialog.tsx';
import { ErrorNotice } from '../error-notice.tsx';
import { TextField } from '../field.tsx';
import { describeWork } from './goal-words.ts';
import { MoveTable, Obstacles } from './moves.tsx';
import type { Plan } from './types.ts';

const bytesPerMebibyte = 2 ** 20;
const maxListedTopics = 10;

export interface PlanDialogProps {
  readonly title: string;
  readonly action: string;
  readonly isDangerous?: boolean;
  /** Identifies the goal. When this value changes, the dialog loads a new plan. Undefined while the form is incomplete. */
  readonly goal: string | undefined;
  /** Sends the goal. `isConfirmed` is true if the user has accepted fewer replicas. */
  send(options: { dryRun: boolean; throttledRate?: number }, isConfirmed: boolean, request: RequestOptions): Promise<Plan>;
  /** The facts that must still hold when the goal is sent. */
  facts?(plan: Plan): Facts;
  /** Whether the controller has the goal, or has reached it. */
  isApplied(): Promise<boolean>;
  /** The topics that would have fewer replicas after this goal. The user must confirm the reduction. */
  fewerReplicas?(plan: Plan): Plan['fewerReplicas'];
  /** The text that explains the goal, and the form fields that are specific to the goal. */
  readonly children: ComponentChildren;
}

/** Shows the plan for a goal, from a dry run. When the user confirms, sends the goal to the controller. */
export function PlanDialog({ goal, send, facts, isApplied, fewerReplicas, children, ...dialog }: PlanDialogProps): JSX.Element {
  const [rate, setRate] = useState('');
  /** The goal and the topics for which the user has accepted fewer replicas. */
  const [confirmed, confirm] = useState<string>();
  const throttledRate = Math.round(Number(rate) * bytesPerMebibyte);
  const isRateValid = rate === '' || (throttledRate > 0 && Number.isSafeInteger(throttledRate));
  const throttle = rate !== '' && isRateValid ? { throttledRate } : {};
  const { data, error, reload } = useLoad(
    async (signal) => (goal === undefined ? undefined : send({ dryRun: true, ...throttle }, false, { signal })),
    [goal, rate],
  );
  const plan = error === undefined ? data : undefined;
  const lowered = (plan && fewerReplicas?.(plan)) ?? [];
  const isConfirmed = lowered.length > 0 && confirmed === JSON.stringify([goal, lowered]);
  const submit: Submit = async (_, attempt) => {
    // Load the plan again after a refusal, because the cluster may have changed since the dry run. The user then needs the new plan,
    // for example to confirm fewer replicas.
    await attempt(send({ dryRun: false, ...throttle }, isConfirmed, facts ? ifMatch(facts(plan!)) : {}), isApplied).catch(
      (thrown: unknown) => {
        if (isRefusal(thrown)) reload();
        throw thrown;
      },
    );
  };
  return (
    <Dialog {...dialog} isWide isComplete={plan !== undefined && isRateValid && (lowered.length === 0 || isConfirmed)} submit={submit}>
      {children}
      <TextField
        label="Throttle in MiB/s per broker"
        type="number"
        min={0}
        step="any"
        placeholder="Default"
        hint="A lower rate leaves more of the network and the disks to clients. It applies to all goals."
        error={isRateValid ? undefined : 'Enter a number above 0, or nothing for the default.'}
        value={rate}
        onChange={setRate}
      />
      <ErrorNotice error={error} retry={reload} />
      <p role="status" class="plan-summary">
        {plan !== undefined && (plan.remainingMoves === 0 ? 'Plan: no replica has to move.' : `Plan: ${describeWork(plan)}.`)}
        {plan === undefined && goal !== undefined && error === undefined && 'Planning...'}
      </p>
      {plan !== undefined && <PlanDetails plan={plan} />}
      {lowered.length > 0 && (
        <div class="notice warning">
          <FewerReplicas topics={lowered} />
          <Choice
            label="Keep fewer replicas"
            isChosen={isConfirmed}
            onChange={(isChosen) => confirm(isChosen ? JSON.stringify([goal, lowered]) : undefined)}
          />
        </div>
      )}
    </Dialog>
  );
}

function PlanDetails({ plan: { brokers, voters, obstacles, warnings, moves, remainingMoves } }: { plan: Plan }): JSX.Element {
  type Row = Plan['brokers'][number];
  const voteOf = (ids: readonly number[], id: number) => (ids.includes(id) ? 'yes' : 'no');
  const loadColumn = (title: string, format: (load: Row['before']) => string) => ({
    title,
    isNumber: true,
    render: ({ before, after }: Row) => <Change before={format(before)} after={format(after)} />,
  });
  return (
    <div class="plan">
      <DataTable<Row>
        label="Brokers before and after"
        rows={brokers}
        keyOf={({ id }) => id}
        columns={[
          { title: 'Broker', render: ({ id }) => id },
          ...(brokers.some(({ rack }) => rack) ? [{ title: 'Rack', render: ({ rack }: Row) => rack ?? '-' }] : []),
          loadColumn('Replicas', ({ replicas }) => formatCount(replicas)),
          loadColumn('Leads', ({ leaders }) => formatCount(leaders)),
          loadColumn('Data', ({ bytes }) => formatBytes(bytes)),
          { title: 'Voter', render: ({ id }) => <Change before={voteOf(voters.before, id)} after={voteOf(voters.after, id)} /> },
        ]}
      />
      <MoveTable label="Planned moves" moves={moves} count={remainingMoves} />
      <Obstacles obstacles={obstacles} />
      {warnings.map((warning) => (
        <p key={warning} class="notice warning">
          {warning}
        </p>
      ))}
    </div>
  );
}

function Change({ before, after }: { before: string; after: string }): JSX.Element {
  if (before === after) return <span class="muted">{before}</span>;
  return (
    <>
      {before} <span aria-hidden="true">→</span>
      <span class="hidden">becomes</span> <strong>{after}</strong>
    </>
  );
}

function FewerReplicas({ topics }: { topics: Plan['fewerReplicas'] }): JSX.Element {
  return (
    <>
      <strong>Fewer copies will protect the records of these topics:</strong>
      <ul class="fewer-replicas">
        {topics.slice(0, maxListedTopics).map(({ topic, from, to }) => (
          <li key={topic}>
            {topic}: {to} instead of {from}
          </li>
        ))}
        {topics.length > maxListedTopics && <li>and {formatCount(topics.length - maxListedTopics)} more</li>}
      </ul>
    </>
  );
}
