import { DiskError } from '#platform';
import { isError, UserError } from '#util';
import { exitCodeOf } from './cli-error.ts';
import { withDiskAdvice } from './disk-advice.ts';
import { type ExitCode, exitCodes } from './exit-codes.ts';
import { printNotice, printNotices } from './print.ts';

/** Prints the error that has ended a command. @returns the exit code for it */
export function reportError(error: unknown): ExitCode {
  if (error instanceof UserError) {
    printNotice(`error: ${error.message}`);
    if (error.help !== undefined) printNotices(`${error.help}\n`);
    return exitCodeOf(error);
  }
  if (error instanceof DiskError) {
    const isDenied = ['EACCES', 'EPERM', 'EROFS'].includes(error.code);
    printNotice(`error: ${withDiskAdvice(error)}`);
    return isDenied ? exitCodes.usage : exitCodes.failed;
  }
  printNotices(`${isError(error) ? error.stack : String(error)}\n`);
  return exitCodes.failed;
}
