import { join } from 'node:path';

/** The command that the user types to start this program, for messages: with npx, from the folder of a clone, or installed. */
export function typedCommand(
  script: string | undefined = process.argv[1],
  folder: string = process.cwd(),
  environment: NodeJS.ProcessEnv = process.env,
  system: NodeJS.Platform = process.platform,
): string {
  if (environment['npm_command'] === 'exec') return 'npx kafka-lite-cluster';
  const isClone = script === join(folder, 'kafka-lite-cluster') || script === join(folder, 'src', 'main.ts');
  if (!isClone) return 'kafka-lite-cluster';
  // Windows cannot run a script without an extension.
  return system === 'win32' ? 'node kafka-lite-cluster' : './kafka-lite-cluster';
}

/** Replaces `kafka-lite-cluster` in the commands of a message with {@link typedCommand}, so that the user can paste them. */
export function nameTypedCommand(message: string, typed: string = typedCommand()): string {
  return message.replace(/(?<![^\s`"'(]|npx )kafka-lite-cluster(?= [a-z[])/g, typed);
}
