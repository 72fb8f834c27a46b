import type { JSX } from 'preact';
import { KafkaHttpError } from '#http/client/index.ts';

/** Shows why something failed, such as a request, with a button to retry it. */
export function ErrorNotice({ error, retry }: { error: Error | undefined; retry?: () => void }): JSX.Element | null {
  if (error === undefined) return null;
  // fetch() throws a TypeError if there is no response.
  const own = error instanceof TypeError ? `The broker does not respond (${error.message}).` : error.message;
  // An error in the middle of a stream still has its hint for users of the API.
  const message = error instanceof KafkaHttpError ? String(error.problem['detail']) : own;
  return (
    <div class="notice bad" role="alert">
      {message}
      {error instanceof KafkaHttpError && <span class="muted"> {error.code}</span>}
      {retry !== undefined && (
        <button type="button" class="plain" onClick={retry}>
          Try again
        </button>
      )}
    </div>
  );
}
