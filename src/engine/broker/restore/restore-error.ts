/** A restore cannot run with these options or directories. The message says what to change. */
export class RestoreError extends Error {
  override readonly name = 'RestoreError';
}
