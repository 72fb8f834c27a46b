import type { JSX } from 'preact';
import { KafkaHttpError } from '#http/client/index.ts';
import { useServer } from '../server.ts';
import { ErrorNotice } from './error-notice.tsx';

export function hasCode(error: Error | undefined, code: string): boolean {
  return error instanceof KafkaHttpError && error.code === code;
}

/**
 * Shows why a list is missing. If the user lacks permission, names the missing ACL instead of showing an error.
 * @param needs the operation that the user lacks, such as `DESCRIBE on the cluster`
 */
export function LoadResult({
  error,
  what,
  needs,
  retry,
}: {
  error: Error | undefined;
  what: string;
  needs: string;
  retry(): void;
}): JSX.Element | null {
  const user = useServer()?.user ?? 'This client';
  if (!hasCode(error, 'CLUSTER_AUTHORIZATION_FAILED')) return <ErrorNotice error={error} retry={retry} />;
  return (
    <p class="empty">
      {user} cannot see the {what}. An ACL must allow {needs}.
    </p>
  );
}
