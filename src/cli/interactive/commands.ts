import { commandConfigHelp } from '../common/command-help.ts';
import { exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

/** Adds the interactive commands `producer` and `consumer`. */
export function addInteractiveClients(program: Command): void {
  program
    .command('producer')
    .description('ask for a topic and a partition, and send each line that you type')
    .option('--meta <host:port>', 'any broker of the cluster (default: KAFKA_BOOTSTRAP_SERVERS, or localhost:8080)')
    .option('--command-config <file>', commandConfigHelp)
    .addHelpText(
      'after',
      `
Examples:
  kafka-lite-cluster producer --meta=localhost:8080
  printf 'test\\n1\\nHello World\\nexit\\n' | kafka-lite-cluster producer --meta=localhost:8080
${exitCodesHelp()}`,
    )
    .runs(async () => (await import('./index.ts')).runProducer);
  program
    .command('consumer')
    .description('ask for a topic and a partition, and print its messages with their offsets')
    .option('--meta <host:port>', 'any broker of the cluster (default: KAFKA_BOOTSTRAP_SERVERS, or localhost:8080)')
    .option('--command-config <file>', commandConfigHelp)
    .addHelpText(
      'after',
      `
Examples:
  kafka-lite-cluster consumer --meta=localhost:8080
  printf 'test\\n1\\n' | kafka-lite-cluster consumer --meta=localhost:8080
${exitCodesHelp()}`,
    )
    .runs(async () => (await import('./index.ts')).runConsumer);
}
