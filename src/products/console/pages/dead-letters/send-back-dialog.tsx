import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { ResendResult } from '#http/client/index.ts';
import { api, useLoad } from '../../api.ts';
import { Choice } from '../../components/choice.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { ErrorNotice } from '../../components/error-notice.tsx';
import { notify } from '../../components/toasts.tsx';
import { formatCount, formatCountOf } from '../../format.ts';
import { countRemaining } from './remaining.ts';

export interface SendBackDialogProps {
  readonly topic: string;
  /** Default: all dead letters of the topic. */
  readonly records?: readonly { readonly partition: number; readonly offset: number | string }[];
  /** Additional form fields, shown at the top of the dialog. */
  readonly children?: ComponentChildren;
  onSent?(): void;
}

/** Dead letters per request. The dialog shows its progress, and can stop, between two requests. */
const requestLetters = 200;

const letters = (count: number) => formatCountOf(count, 'dead letter');
const sum = (counts: readonly { readonly records: number }[]) => counts.reduce((total, { records }) => total + records, 0);

/** Sends dead letters back to their original topics, as `topic resend` does. Shows a dry run first. */
export function SendBackDialog({ topic, records, children, onSent }: SendBackDialogProps): JSX.Element {
  const [again, setAgain] = useState(false);
  const [progress, setProgress] = useState<{ resent: number; left: number }>();
  const ranges = records?.map(({ partition, offset }) => ({ partition, from: Number(offset), until: Number(offset) + 1 }));
  const [allowedTopics, setAllowedTopics] = useState<string[]>([]);
  const request = { topic, again, allowedTopics, ...(ranges && { ranges }) };
  const { data, error, reload } = useLoad(
    async (signal) => {
      // Select the dead letters first, so that the resend leaves out those that arrive after the plan.
      const selected = await api.resendDeadLetters({ ...request, dryRun: true, limit: 0 }, { signal });
      const planned = await api.resendDeadLetters({ ...request, dryRun: true, ranges: selected.remaining }, { signal });
      return { selected, plan: { ...planned, resentBefore: selected.resentBefore + planned.resentBefore } };
    },
    [again, allowedTopics],
  );
  const plan = data?.plan;
  const unconfirmed = plan?.skipped.flatMap(({ unconfirmedTopic }) => unconfirmedTopic ?? []) ?? [];
  const submit = async (signal: AbortSignal) => {
    let [result, resent, skipped] = [data!.selected, 0, 0];
    try {
      // Let the current request finish after Cancel, because only its response says what was resent.
      while (result.remaining.length > 0 && !signal.aborted) {
        setProgress({ resent, left: countRemaining(result) });
        result = await api.resendDeadLetters({ ...request, ranges: result.remaining, limit: requestLetters });
        resent += sum(result.resent);
        skipped += sum(result.skipped);
      }
    } catch (thrown) {
      // Plan anew, so that a retry leaves out what this attempt has resent.
      setAgain(false);
      reload();
      throw thrown;
    } finally {
      setProgress(undefined);
    }
    const stopped = result.remaining.length > 0 ? 'Stopped. ' : '';
    notify(`${stopped}Resent ${letters(resent)}.${skipped > 0 ? ` Could not resend ${letters(skipped)}.` : ''}`);
    onSent?.();
  };
  return (
    <Dialog
      title="Resend dead letters"
      action="Resend"
      isComplete={plan !== undefined && plan.resent.length + plan.remaining.length > 0}
      submit={submit}
    >
      {children}
      <ErrorNotice error={error} retry={reload} />
      <div role="status">
        {plan === undefined ? error === undefined && <p>Reading the dead letters…</p> : <Plan plan={plan} topic={topic} />}
        {progress !== undefined && (
          <p>
            <progress aria-label="Resent dead letters" value={progress.resent} max={progress.resent + progress.left} /> Resent{' '}
            {formatCount(progress.resent)} so far. Cancel stops the resend.
          </p>
        )}
      </div>
      {[...new Set([...allowedTopics, ...unconfirmed])].sort().map((name) => (
        <Choice
          key={name}
          label={`Trust the headers that name ${name}`}
          isChosen={allowedTopics.includes(name)}
          onChange={(isChosen) => setAllowedTopics(isChosen ? [...allowedTopics, name] : allowedTopics.filter((each) => each !== name))}
        />
      ))}
      {(again || (plan?.resentBefore ?? 0) > 0) && (
        <Choice label="Include dead letters that were resent before" isChosen={again} onChange={setAgain} />
      )}
    </Dialog>
  );
}

function Plan({ plan, topic }: { plan: ResendResult; topic: string }): JSX.Element {
  const { resent, skipped, resentBefore, remaining } = plan;
  return (
    <>
      {resent.map((target) => (
        <p key={target.topic}>
          Writes {formatCountOf(target.records, 'record')} back to <strong>{target.topic}</strong>.
        </p>
      ))}
      {remaining.length > 0 && <p>Then resends {letters(countRemaining(plan))} more, each to the topic in its headers.</p>}
      {skipped.map(({ reason, records }) => (
        <p key={reason}>
          Cannot resend {letters(records)}: {reason}.
        </p>
      ))}
      {resentBefore > 0 && <p>Already resent: {letters(resentBefore)}.</p>}
      {resent.length > 0 && (
        <>
          <p>Each record gets its original key, value, headers and partition. The dead letters stay in {topic}.</p>
          <div class="notice warning">
            All groups that read {resent.map((target) => target.topic).join(', ')} get these records again, not only the one that failed.
          </div>
        </>
      )}
    </>
  );
}
