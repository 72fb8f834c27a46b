import { CliError } from '../cli-error.ts';
import { addBucketFlags, addExpiryFlags } from '../common/bucket-flags.ts';
import { addClusterOptions, collectValues } from '../common/command-help.ts';
import { exitCodes, exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

const clusterOnlyFlags = ['count', 'data', 'id', 'clusterId', 'replicationFactor', 'excludeTopic'];
const topicOnlyFlags = ['as', 'offsets', 'bootstrapServer', 'commandConfig'];

/** Adds the `restore` command. */
export function addRestoreCommand(program: Command): void {
  const command = addBucketFlags(program.command('restore').description('restore a cluster or one topic from the backup in a bucket'))
    .option('--at <time>', 'use the latest restore point at or before this time (default: the latest one)')
    .option('--point <N>', 'use the restore point with this number')
    .option('--incomplete', 'also accept a point that lacks the newest records of some partitions')
    .option('--count <N>', 'number of brokers (default: 3, as for up)')
    .option('--data <dir>', 'empty directory; each broker gets a subdirectory named after its id (default: ./kafka-lite-data)')
    .option('--id <number>', 'write only the data of this broker, directly into --data (default: ./kafka-lite-data/<id>)')
    .option('--cluster-id <id>', 'with --id: the id that the restore of the first broker has printed')
    .option('--replication-factor <N>', 'for all topics except the internal ones (default: as before, at most --count)')
    .option('--exclude-topic <name>', 'leave out this topic (repeatable)', collectValues)
    .option('--topic <name>', 'restore only this topic, into a running cluster')
    .option('--as <name>', 'with --topic: give the topic another name')
    .option('--no-offsets', 'with --topic: do not restore the committed offsets of groups');
  addClusterOptions(addExpiryFlags(command))
    .addHelpText(
      'after',
      `
Writes the data directories of a new cluster. Start it with up or broker afterwards. After Ctrl-C, the same command continues.
With --topic, writes one topic into a running cluster. For a deleted topic, the default is the last point that has it.

Examples:
  kafka-lite-cluster restore --bucket=s3://backups/kafka
  kafka-lite-cluster restore --bucket=s3://backups/kafka --at=2026-11-25T08:30:00Z --count=1 --data=./copy
  kafka-lite-cluster restore --bucket=s3://backups/kafka --count=3 --id=1 --data=/var/lib/kafka-lite
  kafka-lite-cluster restore --bucket=s3://backups/kafka --topic=orders --bootstrap-server=localhost:8080
${exitCodesHelp({ 3: 'the restore point has no such topic', 4: 'the bucket or the cluster does not respond' })}`,
    )
    .runs(async () => {
      if (command.opts()['topic'] === undefined) {
        refuseFlags(command, topicOnlyFlags, 'needs --topic');
        return (await import('./restore-cluster.ts')).restoreCluster;
      }
      refuseFlags(command, clusterOnlyFlags, 'cannot be combined with --topic');
      return (await import('./restore-topic.ts')).restoreOneTopic;
    });
}

function refuseFlags(command: Command, names: readonly string[], problem: string): void {
  const isGiven = (name: string) => names.includes(name) && command.getOptionValueSource(name) === 'cli';
  const given = command.options.find((option) => isGiven(option.attributeName()));
  if (given !== undefined) throw new CliError(`${given.long} ${problem}.`, exitCodes.usage);
}
