/**
 * A configuration error that stops the broker: its `--peers` belong to another cluster, or another broker has the same id. Not retriable.
 */
export class ClusterMismatchError extends Error {
  override readonly name = 'ClusterMismatchError';
}
