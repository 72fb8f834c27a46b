import { parseSetting } from '#text';
import { CliError } from './cli-error.ts';
import { exitCodes } from './exit-codes.ts';

/**
 * Parses `name=value`, and converts a unit in the value, as in `retention.ms=7d`.
 * @param example a valid argument to show in the error message
 * @param flag the flag whose value is `text`, if any
 * @throws CliError with exit code 2
 */
export function parseSettingArgument(text: string, example: string, flag?: string): [name: string, value: string] {
  const reject = (problem: string) => new CliError(`${flag === undefined ? '' : `${flag}=`}${text}: ${problem}.`, exitCodes.usage);
  const equals = text.indexOf('=');
  if (equals <= 0) throw reject(`not in the form name=value. Example: ${flag === undefined ? '' : `${flag} `}${example}`);
  const name = text.slice(0, equals).trim();
  const { value, problem } = parseSetting(name, text.slice(equals + 1).trim());
  if (problem !== undefined) throw reject(problem);
  return [name, value];
}
