import { appendFileSync } from 'node:fs';

/** Fails the current step of .ci/run, and adds a line below the step in the table. Does nothing outside .ci/run. */
export function noteForCi(kind: 'failed' | 'flaky' | 'skipped', what: string): void {
  const file = process.env['CI_NOTES'];
  if (file !== undefined) appendFileSync(file, `${kind}: ${what.replaceAll('\n', ' ')}\n`);
}

/** Prints that a campaign runs without one of its parts, because this machine lacks something. This fails the step in .ci/run. */
export function reportSkipped(what: string): void {
  console.log(`skipped: ${what}`);
  noteForCi('skipped', what);
}
