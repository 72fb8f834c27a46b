import { pluralize } from '#notation';

/** Explains the number of copied records, for example why no record was copied. @param left number of offsets that are not copied yet */
export function explainCopiedCount({ written, left, isContinued }: { written: number; left: number; isContinued: boolean }): string {
  if (left > 0) return ` (${pluralize(left, 'offset')} left, run the same command again to continue)`;
  if (!isContinued) return written === 0 ? ': the topic is empty' : '';
  return written === 0 ? ': all records were copied by an earlier run' : ', continuing an earlier run';
}
