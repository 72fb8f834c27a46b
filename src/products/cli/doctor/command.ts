import { addClusterOptions } from '../common/command-help.ts';
import { exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

/** Adds the `doctor` command. */
export function addDoctorCommand(program: Command): void {
  addClusterOptions(
    program.command('doctor').description('check this machine, a data directory or a cluster, and explain how to fix problems'),
  )
    .option('--data <dir>', 'verify the data directory of a stopped broker, without changing it')
    .option('--port <port>', 'the port that a broker would use', '8080')
    .addHelpText(
      'after',
      `
Without an address or KAFKA_BOOTSTRAP_SERVERS, the command checks no cluster. Warnings do not change the exit code.

Examples:
  kafka-lite-cluster doctor
  kafka-lite-cluster doctor --bootstrap-server=localhost:8080
  kafka-lite-cluster doctor --data=./kafka-lite-data/1
${exitCodesHelp({ 0: 'no check failed', 1: 'a check failed', 3: null, 4: null })}`,
    )
    .runs(async () => (await import('./doctor-command.ts')).runDoctor);
}
