import { addBucketFlags } from '../common/bucket-flags.ts';
import { exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

const notFound = { 3: null, 4: null };

/** Adds `graduate` and `adopt`, which move a stopped cluster to Apache Kafka and back. */
export function addGraduateCommands(program: Command): void {
  addBucketFlags(program.command('graduate [dir...]'), 'bucket from which to download the records of tiered topics')
    .description('prepare the data of a stopped cluster for Apache Kafka')
    .option(
      '--controller-port <port>',
      'controller port of the first broker; the other brokers use the next ports (default: the ports after the client ports)',
    )
    .option('--json', 'print the result as JSON')
    .addHelpText(
      'after',
      `
Apache Kafka 4.4 or later can then start on the same data directories, and clients connect to the same addresses. Pass the data
directories of all brokers, or the directory that contains them (default: ./kafka-lite-data). The command writes server.properties into each
data directory, and prints the commands that start Apache Kafka. To return, stop Apache Kafka and run adopt.

Examples:
  kafka-lite-cluster graduate
  kafka-lite-cluster graduate /var/lib/kafka-lite --controller-port=9093
${exitCodesHelp(notFound)}`,
    )
    .runs(async () => (await import('./graduate.ts')).graduate);
  program
    .command('adopt [dir...]')
    .description('prepare the data of a stopped Apache Kafka cluster for this program')
    .option('--json', 'print the result as JSON')
    .addHelpText(
      'after',
      `
Takes the data of Apache Kafka 3.3 or later in KRaft mode. Pass the data directories of all brokers, or the directory that contains them
(default: ./kafka-lite-data). Each broker must also be a controller, and have only one data directory. It takes the
settings from a server.properties in each data directory. For the volumes of a Compose file, see docs/migration.md.

Examples:
  kafka-lite-cluster adopt
  kafka-lite-cluster adopt /var/lib/kafka/1 /var/lib/kafka/2 /var/lib/kafka/3
${exitCodesHelp(notFound)}`,
    )
    .runs(async () => (await import('./adopt.ts')).adopt);
}
