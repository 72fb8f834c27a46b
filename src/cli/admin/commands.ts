import { type Command, Option } from 'commander';
import type { AdminFlags } from '../common/admin-flags.ts';
import { addClusterOptions, collectValues, examplesHelp, yesOption } from '../common/command-help.ts';
import { type ExitCode, exitCodesHelp } from '../exit-codes.ts';
import { addGoalCommands, addGoalOptions, goalHelp } from '../goals/commands.ts';
import { addTopicCopyCommand, addTopicExportCommand, addTopicResendCommand } from '../records/commands.ts';
import type { TopicRecoverFlags } from '../recover/topic-recover.ts';
import { addCertificateCommands } from '../security/commands.ts';
import type { CheckShrinkFlags } from './check-shrink.ts';
import { addConfigCommands } from './config-commands.ts';
import { addGroupCommands } from './group-commands.ts';
import type { QuorumRecoverFlags } from './quorum-recover.ts';
import type { TopicAlterFlags } from './topic-alter.ts';
import type { TopicCreateFlags } from './topic-create.ts';
import type { TopicDescribeFlags } from './topic-describe.ts';
import type { TopicListFlags } from './topic-list.ts';
import { addTransactionCommands } from './transaction-commands.ts';

/** Adds `topic`, `group`, `transaction`, `config`, `quorum` and `cluster`, the admin commands. Most of them work with any Kafka cluster. */
export function addAdminCommands(program: Command, done: (code: ExitCode) => void): void {
  addTopicCommands(program, done);
  addGroupCommands(program, done);
  addTransactionCommands(program, done);
  addConfigCommands(program, done);
  addQuorumCommands(program, done);
  addClusterCommands(program, done);
}

function addClusterCommands(program: Command, done: (code: ExitCode) => void): void {
  const cluster = program
    .command('cluster')
    .description('show, balance and retire brokers, and manage the certificates of a secure cluster');
  addGoalCommands(cluster, done);
  addCertificateCommands(cluster, done);
  addClusterOptions(cluster.command('check-shrink', { hidden: true }).description('for the Helm chart: fail if it would remove a broker'))
    .addOption(cluster.createOption('--from <N>', 'number of pods now').env('CURRENT_REPLICAS').default('0'))
    .requiredOption('--to <N>', 'number of pods afterwards; the id of a broker is the index of its pod')
    .addHelpText('after', examplesHelp('cluster check-shrink --from=4 --to=3'))
    .action(async (flags: CheckShrinkFlags) => done(await (await import('./check-shrink.ts')).checkShrink(flags)));
  cluster.addHelpText('after', examplesHelp('cluster status', 'cluster balance', 'cluster retire 4'));
}

const internalOption = ['-i, --internal', 'include internal topics, such as __consumer_offsets and _schemas'] as const;
const totalsHelp = `RECORDS: the end offset minus the start offset, so transaction markers and compacted records count, too. SIZE: of one replica.
A question mark means that a partition is offline, or that you may not describe the cluster.`;

function addTopicCommands(program: Command, done: (code: ExitCode) => void): void {
  const topic = program
    .command('topic')
    .description('list, describe, create, alter, copy, recover, empty and delete topics, and resend dead letters');
  topic.addHelpText(
    'after',
    examplesHelp(
      'topic list',
      'topic describe orders',
      'topic create orders --partitions=6',
      'topic alter orders --partitions=12',
      'topic delete orders',
    ),
  );
  addClusterOptions(topic.command('list').description('list topics with their partitions, records and size'))
    .option(...internalOption)
    .option('--names', 'print only the names')
    .addHelpText('after', `\n${totalsHelp}\n${examplesHelp('topic list', 'topic list --internal --names')}`)
    .action(async (flags: TopicListFlags) => done(await (await import('./topic-list.ts')).topicList(flags)));
  addClusterOptions(
    topic
      .command('describe [name...]')
      .description('show the leader, replicas, offsets and size of each partition (default: of all topics)'),
  )
    .option(...internalOption)
    .addHelpText(
      'after',
      `
ISR: in-sync replicas. ELR: eligible leader replicas, which are not in sync but have all committed records (KIP-966).
${totalsHelp}
${examplesHelp('topic describe', 'topic describe orders payments')}`,
    )
    .action(async (names: string[], flags: TopicDescribeFlags) =>
      done(await (await import('./topic-describe.ts')).topicDescribe(names, flags)),
    );
  addClusterOptions(topic.command('create <name>').description('create a topic and wait until it is ready'))
    .option('-p, --partitions <N>', 'number of partitions (default: num.partitions of the cluster)')
    .option('-r, --replication-factor <N>', 'replication factor (default: default.replication.factor of the cluster)')
    .addOption(new Option('--replicas <N>', 'same as --replication-factor').conflicts('replicationFactor'))
    .option('--config <name=value>', 'topic setting (repeatable)', collectValues)
    .option('--if-not-exists', 'succeed if the topic exists, without changing it')
    .addHelpText('after', examplesHelp('topic create orders --partitions=6 --replication-factor=3 --config retention.ms=7d'))
    .action(async (name: string, flags: TopicCreateFlags) => done(await (await import('./topic-create.ts')).topicCreate(name, flags)));
  addGoalOptions(
    topic
      .command('alter <name>')
      .description('increase the number of partitions of a topic, or change its replication factor')
      .option('-p, --partitions <N>', 'new number of partitions')
      .option('--replicas <N>', 'new replication factor')
      .addOption(new Option('-r, --replication-factor <N>', 'same as --replicas').conflicts('replicas')),
  )
    .addHelpText(
      'after',
      `
Existing records stay in their partitions. New records can go to other partitions than older ones with the same key.
To change settings such as retention.ms, use "config set topic".
--replicas copies records to other brokers. ${goalHelp}
${examplesHelp('topic alter orders --partitions=12', 'topic alter orders --replicas=3')}`,
    )
    .action(async (name: string, flags: TopicAlterFlags) => done(await (await import('./topic-alter.ts')).topicAlter(name, flags)));
  addClusterOptions(topic.command('empty <name>').description('delete all records of a topic, and keep the topic'))
    .option(...yesOption)
    .addHelpText(
      'after',
      `\nSettings and committed offsets remain. New records continue at the next offset.\n${examplesHelp('topic empty orders')}`,
    )
    .action(async (name: string, flags: AdminFlags) => done(await (await import('./topic-empty.ts')).topicEmpty(name, flags)));
  addClusterOptions(topic.command('delete <name...>').description('delete topics and all their records'))
    .option(...yesOption)
    .addHelpText('after', examplesHelp('topic delete orders'))
    .action(async (names: string[], flags: AdminFlags) => done(await (await import('./topic-delete.ts')).topicDelete(names, flags)));
  addTopicCopyCommand(topic, done);
  addTopicExportCommand(topic, done);
  addTopicResendCommand(topic, done);
  addClusterOptions(topic.command('recover [name]').description('bring back partitions that have no leader (default: of all topics)'))
    .option('-p, --partition <N>', 'recover only this partition')
    .option('--elect <broker>', 'elect the replica on this broker (default: highest leader epoch, then longest log)')
    .option('--execute', 'run the unclean elections; without this option the command changes nothing')
    .option('--plan <id>', 'the id that the dry run has printed; --execute fails if the situation has changed since')
    .addHelpText(
      'after',
      `
The dry run shows each replica, how to bring the partition back without loss, and which offsets an election would lose.
This command does not work with Apache Kafka. See docs/operating/lost-disks.md.
To bring back a deleted topic from a backup, use: kafka-lite-cluster restore --bucket=URL --topic=NAME
${examplesHelp('topic recover', 'topic recover orders --partition=3 --elect=2', 'topic recover --execute --plan=5f0c2a91d7e4')}`,
    )
    .action(async (name: string | undefined, flags: TopicRecoverFlags) =>
      done(await (await import('../recover/topic-recover.ts')).topicRecover(name, flags)),
    );
}

function addQuorumCommands(program: Command, done: (code: ExitCode) => void): void {
  const quorum = program.command('quorum').description('show the metadata quorum, or recover it after the loss of a majority');
  quorum.addHelpText('after', examplesHelp('quorum describe'));
  addClusterOptions(quorum.command('describe').description('show the leader, voters and observers of the metadata log, and their lag'))
    .addHelpText('after', examplesHelp('quorum describe'))
    .action(async (flags: AdminFlags) => done(await (await import('./quorum-describe.ts')).quorumDescribe(flags)));
  quorum
    .command('recover')
    .description('recover a cluster that has lost a majority of its voters, from the data directory of a stopped broker')
    .requiredOption('--data <dir>', 'the data directory of the broker')
    .option('--execute', 'make this broker the only voter; without this option the command changes nothing')
    .option('--json', 'print one line of JSON, for scripts')
    .addHelpText(
      'after',
      `
This can lose data: use it only if the disks of a majority are permanently lost. See docs/operating/lost-disks.md for all steps.

Examples:
  kafka-lite-cluster quorum recover --data=./kafka-lite-data/1
  kafka-lite-cluster quorum recover --data=./kafka-lite-data/1 --execute
${exitCodesHelp({ 3: null, 4: null })}`,
    )
    .action(async (flags: QuorumRecoverFlags) => done(await (await import('./quorum-recover.ts')).quorumRecover(flags)));
}
