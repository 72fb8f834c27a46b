import { addClusterOptions, collectValues, examplesHelp, yesOption } from '../common/command-help.ts';
import { exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

/** Adds `user`, `acl` and `quota`, which control who may use a cluster. They work with any Kafka cluster. */
export function addAccessCommands(program: Command): void {
  addUserCommands(program);
  addAclCommands(program);
  addQuotaCommands(program);
}

function addUserCommands(program: Command): void {
  const user = program.command('user').description('list, add and remove the users who can log in with a password (SCRAM)');
  user.addHelpText('after', examplesHelp('user add alice', 'user list', 'user remove alice'));
  addClusterOptions(user.command('add <name>').description('add a user, or change the password of a user'))
    .option('--password-file <file>', 'file with the password (default: KAFKA_LITE_NEW_PASSWORD, else a prompt)')
    .option('--mechanism <name,...>', 'SCRAM mechanisms that the user can log in with', 'SCRAM-SHA-256,SCRAM-SHA-512')
    .option('--iterations <N>', 'iterations of the key derivation, from 4096 to 16384', '4096')
    .addHelpText('after', examplesHelp('user add alice', 'user add alice --password-file=alice.txt'))
    .runs(async () => (await import('./user-add.ts')).userAdd);
  addClusterOptions(user.command('list').description('list all users and their mechanisms'))
    .addHelpText('after', examplesHelp('user list'))
    .runs(async () => (await import('./user-command.ts')).userList);
  addClusterOptions(user.command('remove <name...>').description('remove users, so that they can no longer log in'))
    .option('--with-access', 'also remove their ACLs and quotas')
    .option('--force', 'also remove super users, and the user of this command, if another admin remains')
    .option(...yesOption)
    .addHelpText(
      'after',
      `
This closes their open connections. Apache Kafka keeps them open.
${examplesHelp('user remove alice', 'user remove alice --with-access')}`,
    )
    .runs(async () => (await import('./user-remove.ts')).userRemove);
}

const patternHelp = `
A name that ends with * applies to all names with this prefix, as in --topic='orders-*'. --topic='*' applies to all topics.
`;

function addResourceOptions(command: Command): Command {
  return command
    .option('--topic <name>', 'a topic (repeatable)', collectValues)
    .option('--group <name>', 'a consumer group (repeatable)', collectValues)
    .option('--transactional-id <id>', 'a transactional id (repeatable)', collectValues)
    .option('--cluster', 'the cluster');
}

function addAclOptions(command: Command): Command {
  return addResourceOptions(
    command
      .option('--user <name>', "a user, or '*' for everyone (repeatable)", collectValues)
      .option('--host <address>', 'IP address or network of the user (repeatable; default: any)', collectValues)
      .option('--allow <operation,...>', 'allowed operations, such as read,write or all')
      .option('--deny <operation,...>', 'denied operations. Denials override all allowed operations'),
  );
}

function addAclCommands(program: Command): void {
  const acl = program.command('acl').description('show and change what users may do (ACLs)');
  acl.addHelpText(
    'after',
    examplesHelp('acl add --user=alice --allow=read,write --topic=orders', 'acl list --user=alice', 'acl check alice write --topic=orders'),
  );
  addAclOptions(addClusterOptions(acl.command('add').description('allow or deny operations')))
    .option('--producer', 'allow everything that a producer needs for --topic and --transactional-id')
    .option('--consumer', 'allow everything that a consumer needs for --topic and --group')
    .addHelpText(
      'after',
      `${patternHelp}${examplesHelp('acl add --user=alice --producer --topic=orders', "acl add --user=bob --consumer --topic='orders-*' --group=readers", 'acl add --user=carol --deny=delete --topic=orders')}`,
    )
    .runs(async () => (await import('./acl-command.ts')).aclAdd);
  addAclOptions(addClusterOptions(acl.command('list').description('list ACLs, all or those that match the flags')))
    .addHelpText(
      'after',
      `
With --topic=orders the list also contains the ACLs of patterns that apply to this topic, such as orders* and *.
${examplesHelp('acl list', 'acl list --user=alice', 'acl list --topic=orders')}`,
    )
    .runs(async () => (await import('./acl-command.ts')).aclList);
  addAclOptions(addClusterOptions(acl.command('remove').description('remove the ACLs that match all flags')))
    .option('--dry-run', 'only print the ACLs')
    .option(...yesOption)
    .addHelpText('after', `${patternHelp}${examplesHelp('acl remove --user=alice --topic=orders', 'acl remove --user=alice')}`)
    .runs(async () => (await import('./acl-command.ts')).aclRemove);
  addResourceOptions(
    addClusterOptions(
      acl.command('check <user> <operation>').description('explain whether a user may perform an operation, and which ACL decides'),
    ),
  )
    .option('--host <address>', 'IP address of the user (default: the address of this machine)')
    .addHelpText(
      'after',
      `${examplesHelp('acl check alice write --topic=orders').replace(exitCodesHelp(), exitCodesHelp({ 0: 'allowed', 1: 'denied, or failed' }))}`,
    )
    .runs(async () => (await import('./acl-check.ts')).aclCheck);
}

function addQuotaEntityOptions(command: Command): Command {
  return command
    .option('--user <name>', 'a user')
    .option('--user-defaults', 'the default for all users')
    .option('--client-id <id>', 'a client id')
    .option('--client-defaults', 'the default for all client ids')
    .option('--ip <address>', 'an IP address')
    .option('--ip-defaults', 'the default for all IP addresses');
}

function addQuotaCommands(program: Command): void {
  const quota = program.command('quota').description('show and change client quotas, which limit the load from clients on each broker');
  quota.addHelpText('after', examplesHelp('quota set producer_byte_rate=1MiB --user=alice', 'quota list', 'quota remove --user=alice'));
  addQuotaEntityOptions(addClusterOptions(quota.command('set <name=value...>').description('set quotas')))
    .addHelpText(
      'after',
      `
Quotas, all per broker:
  producer_byte_rate        bytes per second that clients can write
  consumer_byte_rate        bytes per second that clients can read
  request_percentage        share of the request time, in percent of one thread
  controller_mutation_rate  partitions per second that clients can create or delete
  connection_creation_rate  new connections per second, only with --ip
${examplesHelp('quota set producer_byte_rate=1MiB consumer_byte_rate=2MiB --user=alice', 'quota set request_percentage=50 --user-defaults --client-id=reports')}`,
    )
    .runs(async () => (await import('./quota-command.ts')).quotaSet);
  addQuotaEntityOptions(addClusterOptions(quota.command('list').description('list quotas, all or those of the given clients')))
    .addHelpText('after', examplesHelp('quota list', 'quota list --user=alice'))
    .runs(async () => (await import('./quota-command.ts')).quotaList);
  addQuotaEntityOptions(
    addClusterOptions(quota.command('remove [name...]').description('remove quotas (default: all of the given clients)')),
  )
    .option(...yesOption)
    .addHelpText('after', examplesHelp('quota remove --user=alice', 'quota remove producer_byte_rate --user=alice'))
    .runs(async () => (await import('./quota-command.ts')).quotaRemove);
}
