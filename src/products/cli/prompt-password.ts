import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { CliError } from './cli-error.ts';
import { exitCodes } from './exit-codes.ts';
import { printNotices } from './print.ts';

/**
 * Prompts for a password on the terminal, without showing the typed characters.
 * @throws CliError if stdin is not a terminal, or after Ctrl-C
 */
export async function promptPassword(question: string): Promise<string> {
  if (!process.stdin.isTTY) throw new CliError('The password is missing, and there is no terminal to ask for it.', exitCodes.usage);
  printNotices(question);
  const silentOutput = new Writable({ write: (_chunk, _encoding, done) => done() });
  const readline = createInterface({ input: process.stdin, output: silentOutput, terminal: true, historySize: 0 });
  try {
    return await new Promise((resolve, reject) => {
      const stop = () => reject(new CliError('Nothing was entered.', exitCodes.interrupted));
      readline.on('SIGINT', stop);
      readline.on('close', stop);
      readline.question('', resolve);
    });
  } finally {
    readline.close();
    printNotices('\n');
  }
}
