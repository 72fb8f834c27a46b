/** Restores a whole cluster from a bucket. A broker does not load this folder. See docs/internals/bucket.md. */

export { type RestoreOptions, type RestorePlan, restoreDirectories } from './restore-directories.ts';
export { RestoreError } from './restore-error.ts';
export { succeedOwner } from './succession.ts';
