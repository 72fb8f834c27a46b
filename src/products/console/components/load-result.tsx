import type { ComponentChildren, JSX } from 'preact';
import { useContext } from 'preact/hooks';
import { KafkaHttpError } from '#http/client/index.ts';
import { HealthContext, useHealth, useServer } from '../server.ts';
import { ErrorNotice } from './error-notice.tsx';

export function hasCode(error: Error | undefined, code: string): boolean {
  return error instanceof KafkaHttpError && error.code === code;
}

/** Whether the API or the registry has refused a request because of the user's ACLs. */
export function isForbidden(error: Error | undefined): boolean {
  return error instanceof KafkaHttpError ? error.code.endsWith('AUTHORIZATION_FAILED') : (error as { status?: number })?.status === 403;
}

export interface LoadResultProps {
  /** Undefined until it is loaded. */
  readonly data?: unknown;
  readonly error: Error | undefined;
  /** What the page loads, such as `topics`. */
  readonly what: string;
  /** The right that the request needs, such as `DESCRIBE on the cluster`. Default: the broker's message. */
  readonly needs?: string;
  /** Shown if the data is loaded. Pass it only if the data is empty. */
  readonly empty?: ComponentChildren;
  retry(): void;
}

/** Shows why a page has nothing to show: its data is loading, empty or forbidden, or the request has failed. */
export function LoadResult({ data, error, what, needs, empty, retry }: LoadResultProps): ComponentChildren {
  const user = useServer()?.user ?? 'This client';
  const hasBanner = useContext(HealthContext).error !== undefined;
  if (isForbidden(error))
    return (
      <p class="empty" data-state="forbidden">
        {user} cannot see the {what}. {needs === undefined ? error!.message : `An ACL must allow ${needs}.`}
      </p>
    );
  // The banner already says why no request succeeds.
  if (error !== undefined && hasBanner) return <p class="muted">Cannot load the {what}.</p>;
  if (error !== undefined) return <ErrorNotice error={error} retry={retry} />;
  if (data === undefined) return <Loading what={what} />;
  return showEmpty(empty);
}

/**
 * Says that a list is empty. Shows `children` only if no ACL can hide anything, because brokers silently leave out what a user may not
 * describe.
 */
export function NoneYet({ what, children }: { what: string; children: ComponentChildren }): ComponentChildren {
  const [server, health] = [useServer(), useHealth()];
  if (server === undefined || (server.user === null && health === undefined)) return <Loading what={what} />;
  if (server.user === null && health!.hasNames) return showEmpty(children);
  return (
    <p class="empty">
      There are no {what} that {server.user ?? 'this client'} may describe. If there are others, an ACL must allow DESCRIBE on them.
    </p>
  );
}

function showEmpty(content: ComponentChildren): ComponentChildren {
  return typeof content === 'string' ? <p class="empty">{content}</p> : content;
}

function Loading({ what }: { what: string }): JSX.Element {
  return (
    <p class="muted" data-state="loading">
      Loading the {what}...
    </p>
  );
}
