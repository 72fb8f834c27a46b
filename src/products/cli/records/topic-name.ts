import { commandLine } from '#util';
import { CliError, UsageError } from '../cli-error.ts';
import { exitCodes } from '../exit-codes.ts';

/** Reads the topic name of a command from its argument or from --topic. @throws CliError, UsageError */
export function topicNameFrom(command: string, argument: string | undefined, flag: string | undefined): string {
  if (argument !== undefined && flag !== undefined && argument !== flag)
    throw new UsageError('--topic', flag, `conflicts with the argument ${argument}`, 'Use one topic');
  const name = argument ?? flag;
  if (name === undefined || name === '')
    throw new CliError(`The topic name is missing. Use: ${commandLine`${command} TOPIC`}`, exitCodes.usage);
  return name;
}
