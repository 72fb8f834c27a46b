import { Option } from 'commander';
import { parseSetting } from '#text';
import { UsageError } from '../cli-error.ts';
import { addClusterOptions, examplesHelp } from '../common/command-help.ts';
import { exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

export const goalHelp =
  'The controller does the work, and continues after Ctrl-C. Repeat the command to watch it again, or to change --throttle.';

/** Adds the `cluster` commands. */
export function addClusterCommands(program: Command): void {
  const cluster = program
    .command('cluster')
    .description('show, balance and retire brokers, and manage the certificates of a secure cluster');
  addGoalCommands(cluster);
  addCertificateCommands(cluster);
  addClusterOptions(cluster.command('check-shrink', { hidden: true }).description('for the Helm chart: fail if it would remove a broker'))
    .addOption(cluster.createOption('--from <N>', 'number of pods now').env('CURRENT_REPLICAS').default('0'))
    .requiredOption('--to <N>', 'number of pods afterwards; the id of a broker is the index of its pod')
    .addHelpText('after', examplesHelp('cluster check-shrink --from=4 --to=3'))
    .runs(async () => (await import('./check-shrink.ts')).checkShrink);
  cluster.addHelpText('after', examplesHelp('cluster status', 'cluster balance', 'cluster retire 4'));
}

/** Adds `status`, `retire` and `balance`. */
function addGoalCommands(cluster: Command): void {
  const load = () => import('./goal-commands.ts');
  addClusterOptions(cluster.command('status').description('show the brokers with their roles and load, the goals and the running moves'))
    .addHelpText('after', `\nWithout a controller, the command shows what it knows and exits with 4.\n${examplesHelp('cluster status')}`)
    .runs(async () => (await import('./status.ts')).clusterStatus);
  addGoalOptions(cluster.command('retire <id...>').description('move the replicas and votes of brokers to others, and remove them'), {
    yes: 'accept lower replication factors without a question, if too few brokers stay',
  })
    .addHelpText(
      'after',
      `
The brokers may be running or dead. Stop a running broker only after it is retired. See docs/operating/resize.md.
${goalHelp}
${examplesHelp('cluster retire 4 --dry-run', 'cluster retire 4 5 --throttle=20MiB', 'cluster retire 4 --cancel')}`,
    )
    .runs(async () => (await load()).clusterRetire);
  addGoalOptions(cluster.command('balance').description('spread replicas, leaders and bytes evenly over the brokers and racks'))
    .addHelpText(
      'after',
      `
Run it after you have added brokers. It waits until all brokers are running. See docs/operating/resize.md.
${goalHelp}
${examplesHelp('cluster balance --dry-run', 'cluster balance --throttle=20MiB')}`,
    )
    .runs(async () => (await load()).clusterBalance);
}

/** Adds `cluster certificates` and `cluster rotate-ca`. */
function addCertificateCommands(cluster: Command): void {
  cluster
    .command('certificates [brokers...]')
    .description('create the CA, certificates and the first user of a secure cluster, without starting a broker')
    .option('--out <dir>', 'directory for the files. A second run keeps the CA in it', 'kafka-lite-certificates')
    .option('--json', 'print one line of JSON, for scripts')
    .addHelpText(
      'after',
      `
Give each broker as [ID=]HOST[,HOST...], with all names under which clients connect to it. Ids start at 1. Each broker gets a directory
with its own certificate, and the first one with the admin's password. Mount it, and set KAFKA_LITE_CA to its path.
Without brokers, mount the whole directory instead. Each broker then has the key of the CA, and issues its own certificate.

Examples:
  kafka-lite-cluster cluster certificates kafka-1 kafka-2 kafka-3
  kafka-lite-cluster cluster certificates 4=kafka-4,10.0.0.4
${exitCodesHelp({ 3: null, 4: null })}`,
    )
    .runs(async () => (await import('./certificates.ts')).createCertificates);
  addClusterOptions(
    cluster.command('rotate-ca').description('replace the CA of a secure cluster while it runs, and shut out removed brokers'),
  )
    .option('--finish', 'end the rotation, after all clients have got the new CA')
    .option('--without <id,...>', 'give these brokers no new certificate, because they are stopped or compromised')
    .option('--out <file>', 'file for the certificate that clients need', 'kafka-lite-ca.pem')
    .option('--ca <dir>', 'the output of `cluster certificates`, if the cluster was created from it. The new CA is saved there')
    .addHelpText(
      'after',
      `
The first command gives each running broker a certificate of a new CA. Brokers with older certificates can no longer connect. Clients
continue to work, because the old CA vouches for the new one. Give them the new CA, then run the second command.
After an error or Ctrl-C, run the same command again.

Examples:
  kafka-lite-cluster cluster rotate-ca --command-config=client.properties
  kafka-lite-cluster cluster rotate-ca --finish --command-config=client.properties
${exitCodesHelp()}`,
    )
    .runs(async () => (await import('./rotate-ca.ts')).rotateCa);
}

/**
 * Adds the flags of a command that sets a goal. @param help.yes the help text of --yes. Undefined if the command never asks for
 * confirmation. Such a command still accepts --yes
 */
export function addGoalOptions(command: Command, help: { yes?: string } = {}): Command {
  return addClusterOptions(command)
    .option('--dry-run', 'show the plan, and change nothing')
    .addOption(new Option('-y, --yes', help.yes).hideHelp(help.yes === undefined))
    .addOption(
      new Option('--throttle <rate>', 'bytes per second that each broker may copy, such as 20MiB (default: replica.move.throttled.rate)')
        .argParser(parseThrottle)
        .conflicts('cancel'),
    )
    .option('--no-wait', 'exit when the controller has stored the goal')
    .option('--cancel', 'cancel the goal, and revert the moves that are running');
}

/** Parses a size with an optional `/s`. @throws UsageError */
function parseThrottle(text: string): bigint {
  const rate = Number(parseSetting('replica.move.throttled.rate', text.replace(/\/s$/, '')).value);
  if (rate < 1 || !Number.isSafeInteger(rate))
    throw new UsageError('--throttle', text, 'must be a positive size per second', 'Use for example --throttle=20MiB');
  return BigInt(rate);
}
