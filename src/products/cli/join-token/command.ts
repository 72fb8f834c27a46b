import type { Command } from '../parser.ts';

/** Adds the command `join-token`. */
export function addJoinTokenCommand(program: Command): void {
  program
    .command('join-token')
    .description('print a token with which a broker can join a secure cluster within 30 minutes')
    .option('--joins <N>', 'number of brokers that can use the token', '1')
    .option('--data <dir>', 'data directory of the broker that has the key of the CA (default: one in ./kafka-lite-data)')
    .addHelpText(
      'after',
      `
Example, on the machine of the first broker and on a new machine:
  kafka-lite-cluster join-token
  kafka-lite-cluster broker --join   # asks for the token`,
    )
    .runs(async () => (await import('./print-join-token.ts')).printJoinToken);
}
