import type { JSX } from 'preact';
import type { Connection } from './problems.ts';

/** The client id, and the client library if the client sends its name. */
export function ClientName({ client: { clientId, software, version } }: { client: Connection }): JSX.Element {
  return (
    <span class="client-name">
      {clientId === null || clientId === '' ? <em>no client id</em> : clientId}
      {software !== null && (
        <span class="muted">
          {' '}
          {software} {version}
        </span>
      )}
    </span>
  );
}
