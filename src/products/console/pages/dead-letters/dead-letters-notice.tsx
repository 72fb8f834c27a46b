import './dead-letters.css';
import type { JSX } from 'preact';
import { api, useLoad } from '../../api.ts';
import { lazy } from '../../components/lazy.tsx';
import { openDialog } from '../../components/open-dialog.tsx';
import { formatCount, formatCountOf } from '../../format.ts';
import { Link, pathOf } from '../../router.tsx';
import { useMayChange } from '../../server.ts';
import { countRemaining } from './remaining.ts';

const SendBackDialog = lazy(async () => (await import('./send-back-dialog.tsx')).SendBackDialog);
const refreshMs = 5_000;
/** The names that share groups, Kafka Connect, Spring and Quarkus give to dead-letter topics. */
const deadLetterName = /(^|[._-])(dlq|dlt|dead[._-]?letters?)($|[._-])/i;

/** Shows the dead letters of a share group on the group's page, if the group has a dead-letter topic. */
export function GroupDeadLetters({ group }: { group: string }): JSX.Element | null {
  const topic = useDeadLetterTopic(group);
  return topic ? <DeadLettersNotice topic={topic} hasLink /> : null;
}

/** In the list of groups: how many dead letters of a share group were not resent yet. */
export function DeadLetterCount({ group }: { group: string }): JSX.Element | null {
  const topic = useDeadLetterTopic(group);
  const { data } = useResendPlan(topic);
  if (!topic) return null;
  return (
    <Link to={pathOf('topics', topic)} title={`Dead letters in ${topic} that were not resent yet`}>
      {data === undefined ? 'Show' : formatCount(countRemaining(data))}
    </Link>
  );
}

function useDeadLetterTopic(group: string): string | null | undefined {
  const { data } = useLoad((signal) => api.getGroupConfig({ group }, { signal }), [group]);
  return data?.config.find(({ name }) => name === 'errors.deadletterqueue.topic.name')?.value;
}

/**
 * Does a dry run of resending the dead letters. Returns no data if the server is read-only, because such a server refuses even a dry run.
 */
function useResendPlan(topic: string | null | undefined) {
  const mayChange = useMayChange();
  const load = async (signal: AbortSignal) =>
    mayChange && topic ? api.resendDeadLetters({ topic, dryRun: true, limit: 0 }, { signal }) : undefined;
  return useLoad(load, [topic, mayChange], { everyMs: refreshMs });
}

/** On the page of a topic: shows its dead letters, if the topic is named like a dead-letter topic. */
export function TopicDeadLetters({ topic }: { topic: string }): JSX.Element | null {
  return deadLetterName.test(topic) ? <DeadLettersNotice topic={topic} hasLink={false} /> : null;
}

/** Says how many dead letters were not resent yet, and offers to resend them. */
function DeadLettersNotice({ topic, hasLink }: { topic: string; hasLink: boolean }): JSX.Element | null {
  const { data, reload } = useResendPlan(topic);
  const waiting = data === undefined ? 0 : countRemaining(data);
  const name = hasLink ? <Link to={pathOf('topics', topic)}>{topic}</Link> : 'this topic';
  if (!hasLink && waiting === 0 && !data?.resentBefore) return null;
  return (
    <div class={`notice dead-letters ${waiting > 0 ? 'warning' : ''}`}>
      {waiting > 0 ? (
        <div>
          <span>
            <strong>{formatCountOf(waiting, 'dead letter')}</strong> in {name} {waiting === 1 ? 'was' : 'were'} not resent yet.
          </span>
          <button type="button" onClick={() => openDialog(<SendBackDialog topic={topic} />, reload)}>
            Resend dead letters
          </button>
        </div>
      ) : data?.resentBefore ? (
        <>All dead letters in {name} were resent.</>
      ) : (
        <>Records that fail go to {name}.</>
      )}
    </div>
  );
}
