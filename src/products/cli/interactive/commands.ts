import { commandConfigHelp } from '../common/command-help.ts';
import { exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

/** Adds the interactive commands `producer` and `consumer`. */
export function addInteractiveClients(program: Command): void {
  addClient(program, 'producer', 'test\\n1\\nHello World\\nexit\\n')
    .description('ask for a topic and a partition, and send each line that you type')
    .runs(async () => (await import('./index.ts')).runProducer);
  addClient(program, 'consumer', 'test\\n1\\n')
    .description('ask for a topic and a partition, and print its messages with their offsets')
    .runs(async () => (await import('./index.ts')).runConsumer);
}

/** @param exampleInput example answers to the prompts for the help text, written as an argument of printf */
function addClient(program: Command, name: string, exampleInput: string): Command {
  return program
    .command(name)
    .option('--meta <host:port>', 'any broker of the cluster (default: KAFKA_BOOTSTRAP_SERVERS, or localhost:8080)')
    .option('--command-config <file>', commandConfigHelp)
    .addHelpText(
      'after',
      `
Examples:
  kafka-lite-cluster ${name} --meta=localhost:8080
  printf '${exampleInput}' | kafka-lite-cluster ${name} --meta=localhost:8080
${exitCodesHelp()}`,
    );
}
