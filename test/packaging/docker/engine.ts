import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { type ProgramResult, run, runSuccessfully } from '../../support/processes.ts';

export const root = join(import.meta.dirname, '..', '..', '..');

/** `TEST_IMAGE=NAME npm run campaign docker` tests an existing image, and skips the build. */
export const givenImage = process.env['TEST_IMAGE'] || undefined;

/** The tag of the image under test. */
export const image = givenImage ?? 'kafka-lite-campaign';

/** A command may have to pull and build images. */
export const commandTimeoutMs = 600_000;

/** Runs a command on the user's engine. @returns its standard output, trimmed @throws if its exit code is not 0 */
export async function docker(...args: string[]): Promise<string> {
  return (await runSuccessfully('docker', args, { timeoutMs: commandTimeoutMs })).trim();
}

/** Like {@link docker}, for a command that may fail. */
export function tryDocker(...args: string[]): Promise<ProgramResult> {
  return run('docker', args, { timeoutMs: commandTimeoutMs });
}

/** Returns a new name for a container, volume, network, tag or Compose project, so that tests never remove one of the user's. */
export function uniqueName(): string {
  return `kafka-lite-campaign-${randomBytes(4).toString('hex')}`;
}
