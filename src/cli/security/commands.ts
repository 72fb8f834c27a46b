import type { Command } from 'commander';
import { addClusterOptions } from '../common/command-help.ts';
import { type ExitCode, exitCodesHelp } from '../exit-codes.ts';
import type { CertificatesFlags } from './create-certificates.ts';
import type { JoinTokenFlags } from './print-join-token.ts';
import type { RotateFlags } from './rotate-ca.ts';

/** Adds the command `join-token`. */
export function addJoinTokenCommand(program: Command, done: (code: ExitCode) => void): void {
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
    .action(async (flags: JoinTokenFlags) => done((await import('./print-join-token.ts')).printJoinToken(flags)));
}

/** Adds `cluster certificates` and `cluster rotate-ca`. */
export function addCertificateCommands(cluster: Command, done: (code: ExitCode) => void): void {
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
    .action(async (brokers: string[], flags: CertificatesFlags) =>
      done(await (await import('./create-certificates.ts')).createCertificates(brokers, flags)),
    );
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
    .action(async (flags: RotateFlags) => done(await (await import('./rotate-ca.ts')).rotateCa(flags)));
}
