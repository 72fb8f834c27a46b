import { addGoalOptions, goalHelp } from '../cluster/commands.ts';
import { addClusterOptions, collectValues, examplesHelp, yesOption } from '../common/command-help.ts';
import type { Command } from '../parser.ts';

const internalOption = ['-i, --internal', 'include internal topics, such as __consumer_offsets and _schemas'] as const;
const totalsHelp = `RECORDS: the end offset minus the start offset, so transaction markers and compacted records count, too. SIZE: of one replica.
A question mark means that a partition is offline, or that you may not describe the cluster.`;

/** Adds the `topic` commands. Most of them work with any Kafka cluster. */
export function addTopicCommands(program: Command): void {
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
    .runs(async () => (await import('./list.ts')).topicList);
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
    .runs(async () => (await import('./describe.ts')).topicDescribe);
  addClusterOptions(topic.command('create <name>').description('create a topic and wait until it is ready'))
    .option('-p, --partitions <N>', 'number of partitions (default: num.partitions of the cluster)')
    .option('-r, --replication-factor <N>', 'replication factor (default: default.replication.factor of the cluster)')
    .option('--config <name=value>', 'topic setting (repeatable)', collectValues)
    .option('--if-not-exists', 'succeed if the topic exists, without changing it')
    .addHelpText('after', examplesHelp('topic create orders --partitions=6 --replication-factor=3 --config retention.ms=7d'))
    .runs(async () => (await import('./create.ts')).topicCreate);
  addGoalOptions(
    topic
      .command('alter <name>')
      .description('increase the number of partitions of a topic, or change its replication factor')
      .option('-p, --partitions <N>', 'new number of partitions')
      .option('-r, --replication-factor <N>', 'new replication factor'),
  )
    .addHelpText(
      'after',
      `
Existing records stay in their partitions. New records can go to other partitions than older ones with the same key.
To change settings such as retention.ms, use "config set topic".
--replication-factor copies records to other brokers. ${goalHelp}
${examplesHelp('topic alter orders --partitions=12', 'topic alter orders --replication-factor=3')}`,
    )
    .runs(async () => (await import('./alter.ts')).topicAlter);
  addClusterOptions(topic.command('empty <name>').description('delete all records of a topic, and keep the topic'))
    .option(...yesOption)
    .addHelpText(
      'after',
      `\nSettings and committed offsets remain. New records continue at the next offset.\n${examplesHelp('topic empty orders')}`,
    )
    .runs(async () => (await import('./empty.ts')).topicEmpty);
  addClusterOptions(topic.command('delete <name...>').description('delete topics and all their records'))
    .option(...yesOption)
    .addHelpText('after', examplesHelp('topic delete orders'))
    .runs(async () => (await import('./delete.ts')).topicDelete);
  addTopicCopyCommand(topic);
  addTopicResendCommand(topic);
  addClusterOptions(topic.command('recover [name]').description('bring back leaderless or damaged partitions (default: of all topics)'))
    .option('-p, --partition <N>', 'recover only this partition')
    .option('--elect <broker>', 'elect the replica on this broker (default: highest leader epoch, then longest log)')
    .changesOnlyWithExecute('elect, and give up damaged offsets')
    .option('--plan <id>', 'the id that the dry run has printed; --execute fails if the situation has changed since')
    .addHelpText(
      'after',
      `
The dry run shows each replica, how to bring the partition back without loss, and which offsets an election would lose.
This command does not work with Apache Kafka. See docs/operating/lost-disks.md.
To bring back a deleted topic from a backup, use: kafka-lite-cluster restore --bucket=URL --topic=NAME
${examplesHelp('topic recover', 'topic recover orders --partition=3 --elect=2', 'topic recover --execute --plan=5f0c2a91d7e4')}`,
    )
    .runs(async () => (await import('./recover.ts')).topicRecover);
}

/** Adds `topic copy`. */
function addTopicCopyCommand(topic: Command): void {
  addClusterOptions(
    topic.command('copy <topic> [as]').description('copy a topic to another cluster or another name, each record exactly once'),
  )
    .option('--to <host:port,...>', 'brokers of the cluster to copy to (default: the same cluster)')
    .option('--to-command-config <file>', 'like --command-config, for the cluster of --to')
    .option('--name <name>', 'name under which the progress of the copy is stored (default: copy-of-TOPIC)')
    .option('--follow', 'continue with new records until interrupted')
    .option(
      '--groups <name,...>',
      'also copy the committed offsets of these consumer groups, until they have members in the target cluster',
    )
    .option('--append', 'let a new copy append to a topic that already has records')
    .option('--allow-expired', 'also copy records that the shorter retention of the target topic deletes at once')
    .option('-z, --compression <codec>', 'none, gzip, snappy, lz4 or zstd', 'none')
    .addHelpText(
      'after',
      `
Keys, values, headers, timestamps and partitions are preserved; offsets are not. The target topic is created if it does not exist. The progress
is committed in the target cluster as offsets of a consumer group, in the same transactions as the records. After Ctrl-C or a crash, run the same
command again to continue: read_committed consumers see each record exactly once.
${examplesHelp('topic copy orders --to=localhost:9092', 'topic copy orders --to=localhost:9092 --follow --groups=billing,shipping', 'topic copy orders orders-2')}`,
    )
    .runs(async () => (await import('./copy.ts')).runCopy);
}

/** Adds `topic resend`. */
function addTopicResendCommand(topic: Command): void {
  addClusterOptions(topic.command('resend <topic> [offsets...]').description('send dead letters back to their original topics'))
    .changesOnlyWithExecute('write the records')
    .option('-c, --count <N>', 'stop after this many dead letters')
    .option('--again', 'include dead letters that were resent before')
    .option('--allow-topics <names>', 'topics that may get records, besides those that the share groups of this topic read')
    .addHelpText(
      'after',
      `
Select dead letters by partition (0), offset (0:17) or range (0:17-20). The default is all of them. Each one goes to the topic and partition
in its headers, with its original key, value and headers. All groups of that topic get the record again.
The dead letters stay in their topic. The group resend-of-TOPIC remembers them, so a second run leaves them out.
${examplesHelp('topic resend dlq.packers', 'topic resend dlq.packers --execute', 'topic resend dlq.packers 0:17 --again --execute')}`,
    )
    .runs(async () => (await import('./resend.ts')).runResend);
}
