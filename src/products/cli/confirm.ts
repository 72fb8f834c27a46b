import { createInterface } from 'node:readline';
import { escapeControlCharacters } from '#util';
import { CliError } from './cli-error.ts';
import { exitCodes } from './exit-codes.ts';
import { printNotice } from './print.ts';

/** Maximum number of items that the confirmation prompt lists. More lines would push the start of the prompt off the screen. */
const maxListedLosses = 20;

export interface ConfirmFlags {
  yes?: boolean | undefined;
}

/**
 * Asks for confirmation before a destructive command, and lists what the command deletes. Asks only if stdin, stdout and stderr are
 * terminals, so scripts and pipes never wait.
 * @param listLosses returns a line for each thing to delete. It is called only if the user could be asked. If it returns an empty list, the
 * user is not asked.
 * @throws CliError unless the user answers yes
 */
export async function confirmLoss(
  { yes }: ConfirmFlags,
  question: string,
  listLosses: () => readonly string[] | Promise<readonly string[]>,
): Promise<void> {
  if (yes || !canAsk() || !process.stdout.isTTY) return;
  const losses = await listLosses();
  if (losses.length === 0) return;
  printNotice('This deletes:');
  for (const loss of losses.slice(0, maxListedLosses)) printNotice(`  ${loss}`);
  if (losses.length > maxListedLosses) printNotice(`  and ${losses.length - maxListedLosses} more`);
  await ask(question);
}

/**
 * Asks the user to accept a consequence that is not obvious from the name of the command. Unlike with {@link confirmLoss}, a script must
 * pass --yes, or the command fails.
 * @param consequence a sentence that describes the consequence. It is used in the error if there is no terminal
 * @throws CliError unless the user answers yes
 */
export async function confirm(question: string, consequence: string): Promise<void> {
  if (!canAsk()) throw new CliError(`${consequence} Nothing changed. Add --yes to accept this.`, exitCodes.usage);
  await ask(question);
}

function canAsk(): boolean {
  return process.stdin.isTTY && process.stderr.isTTY;
}

async function ask(question: string): Promise<void> {
  const readline = createInterface({ input: process.stdin, output: process.stderr, historySize: 0 });
  const answer = await new Promise<string | undefined>((resolve) => {
    // Ctrl-C and Ctrl-D close the interface.
    readline.on('close', () => resolve(undefined));
    readline.question(`${escapeControlCharacters(question)} [y/N] `, resolve);
  });
  readline.close();
  if (answer === undefined) printNotice('');
  if (!/^y(es)?$/i.test(answer?.trim() ?? ''))
    throw new CliError('Not confirmed. Nothing changed.', answer === undefined ? exitCodes.interrupted : exitCodes.failed);
}
