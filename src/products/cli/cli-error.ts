import { InvalidInputError, UserError } from '#util';
import { type ExitCode, exitCodes } from './exit-codes.ts';

/** An error that ends the command with a certain exit code. The message goes to stderr. */
export class CliError extends UserError {
  readonly exitCode: ExitCode;

  constructor(message: string, exitCode: ExitCode = exitCodes.failed, options?: ErrorOptions & { readonly help?: string }) {
    super(message, options);
    this.name = 'CliError';
    this.exitCode = exitCode;
  }
}

/** An invalid flag value. The message names the flag, the value, the problem and the fix. */
export class UsageError extends CliError {
  constructor(flag: string, value: string | number, problem: string, fix?: string) {
    super(`${flag}=${value}: ${problem}.${fix === undefined ? '' : ` ${fix}${fix.endsWith('?') ? '' : '.'}`}`, exitCodes.usage);
    this.name = 'UsageError';
  }
}

export function exitCodeOf(error: UserError): ExitCode {
  if (error instanceof CliError) return error.exitCode;
  return error instanceof InvalidInputError ? exitCodes.usage : exitCodes.failed;
}
