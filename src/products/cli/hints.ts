import { commandLine, hideSecret } from '#util';
import { optionValues } from './own-command.ts';

/**
 * The text of a hint, or a function that builds the text from the user's input. `name` is the argument after the matched command words, and
 * `valuesOf` returns the values of flags.
 */
type Advice = string | ((name: string, valuesOf: ValuesOf) => string);
/** Returns the values of the flags with secrets hidden, or the placeholder if there are no values. */
type ValuesOf = (placeholder: string, ...flags: string[]) => string[];

const setTopicConfig: Advice = (name, valuesOf) =>
  use(commandLine`config set topic ${name} ${valuesOf('SETTING=VALUE', '--set', '-s', '--config')}`);
const use = (command: string) => `Use: ${command}`;
const keysAdvice = (name: string) =>
  `To print keys and other parts of records use a format: ${commandLine`consume ${name} --format=${'%k=%v\\n'}`}`;
const bootstrapAdvice = 'Name the brokers with --bootstrap-server, as in: -b HOST:PORT';
const loginAdvice = 'Put TLS and login settings into a file of Kafka client properties, and use --command-config=FILE.';

/**
 * Hints for users of rpk, kcat and Kafka's tools. A hint is shown only after the parser has rejected a command line. Each key is a pattern
 * for the command line, and the first matching key wins. A pattern has the first words of a command, a flag, or both. A `|` separates
 * alternatives. A flag with `=TEXT` matches only a value that starts with TEXT.
 */
export const hints: Readonly<Record<string, Advice>> = {
  // rpk's commands
  'topic consume|read': (name) => `${use(commandLine`consume ${name}`)}\nIts flags include --group, --count and --offset.`,
  'topic produce|write': (name) => use(commandLine`produce ${name}`),
  'topic trim-prefix|trim': (name) =>
    `To delete older records, use the console. To delete all records, use: ${commandLine`topic empty ${name}`}`,
  'topic truncate|purge|clear': (name) => `To delete all records, use: ${commandLine`topic empty ${name}`}`,
  'topic add-partitions': (name) => `${use(commandLine`topic alter ${name} --partitions=TOTAL`)}\nThe number is the new total.`,
  'topic alter-config|config --delete|-d': (name, valuesOf) =>
    use(commandLine`config unset topic ${name} ${valuesOf('SETTING', '--delete', '-d')}`),
  'topic alter-config|config': setTopicConfig,
  'topic describe-storage|info': (name) => use(commandLine`topic describe ${name}`),
  'topic ls': use(commandLine`topic list`),
  'topic rm|remove': (name) => use(commandLine`topic delete ${name}`),
  'group seek --to=start': (name, valuesOf) =>
    use(commandLine`group reset ${name} --topic=${valuesOf('TOPIC', '--topics').flatMap((list) => list.split(','))} --to-earliest`),
  'group seek --to=end': (name, valuesOf) =>
    use(commandLine`group reset ${name} --topic=${valuesOf('TOPIC', '--topics').flatMap((list) => list.split(','))} --to-latest`),
  'group seek': 'See: kafka-lite-cluster group reset --help',
  'group offset-delete': (name, valuesOf) => use(commandLine`group delete-offsets ${name} --topic=${valuesOf('TOPIC', '--topic', '-t')}`),
  'group ls': use(commandLine`group list`),
  'cluster health': `${use(commandLine`doctor`)}\nWithout -b HOST:PORT, it checks only this machine.`,
  'cluster info|metadata|describe|logdirs|brokers': use(commandLine`cluster status`),
  'cluster config': use(commandLine`config describe broker default`),
  'quorum add-voter|remove-voter': `The controller chooses the voters. ${use(commandLine`config set broker default controller.quorum.target.voters=COUNT`)}`,
  'cluster quotas': use(commandLine`quota list`),
  'cluster partitions': use(commandLine`cluster balance --dry-run`),
  'registry|sr schema create': (name, valuesOf) => use(commandLine`schema register ${name} ${valuesOf('FILE', '--schema')}`),
  'registry|sr schema get': (name) => use(commandLine`schema get ${name}`),
  'registry|sr schema check-compatibility': (name, valuesOf) => use(commandLine`schema check ${name} ${valuesOf('FILE', '--schema')}`),
  'registry|sr schema delete': (name, valuesOf) =>
    use(commandLine`schema delete ${name} --schema-version=${valuesOf('VERSION', '--schema-version')}`),
  'registry|sr subject delete': (name) => use(commandLine`schema delete ${name}`),
  'registry|sr compatibility-level|mode': use(commandLine`schema config`),
  'registry|sr|schema-registry|schemas': use(commandLine`schema list`),
  'schema create': (name, valuesOf) => use(commandLine`schema register ${name} ${valuesOf('FILE', '--schema')}`),
  'security|acl user create': (name) => use(commandLine`user add ${name}`),
  'security|acl user': use(commandLine`user list`),
  security: use(commandLine`acl list`),
  'acl create': use(commandLine`acl add --user=USER --allow=OPERATIONS --topic=TOPIC`),
  'acl delete': use(commandLine`acl remove --user=USER --topic=TOPIC`),
  'user create': (name) => use(commandLine`user add ${name}`),
  'user delete|rm|del': (name) => use(commandLine`user remove ${name}`),
  'user passwd|password|update|alter': (name) => `To change the password use: ${commandLine`user add ${name}`}`,
  'container|redpanda start': use(commandLine`up`),
  start: use(commandLine`up`),
  version: use(commandLine`--version`),
  // Hints for Kafka's tools. Tools that have the same arguments as our commands are translated in `kafka-tool-options.ts` instead.
  'delete-records': 'To delete older records, use the console. To delete all records, use: kafka-lite-cluster topic empty TOPIC',
  'get-offsets|log-dirs': use(commandLine`topic describe`),
  'reassign-partitions|leader-election': use(commandLine`cluster balance --dry-run`),
  'cluster unregister': use(commandLine`cluster retire ID`),
  'broker-api-versions': use(commandLine`cluster status`),
  'server-start': use(commandLine`broker --properties=FILE`),
  'acl --add': 'Use: kafka-lite-cluster acl add --user=USER --allow=OPERATIONS --topic=TOPIC',
  'acl --list': use(commandLine`acl list`),
  'acl --remove': 'Use: kafka-lite-cluster acl remove --user=USER --topic=TOPIC',
  '-L': 'To list topics with their leaders use: kafka-lite-cluster topic describe',
  // Hints for the flags of a specific command
  'up --brokers|--nodes|-n': (_, valuesOf) =>
    `To choose the number of brokers use --count=${valuesOf('COUNT', '--brokers', '--nodes', '-n')}`,
  'up|broker --replication-factor|--replicas|-r': (_, valuesOf) =>
    `For all new topics, use --config default.replication.factor=${valuesOf('COUNT', '--replication-factor', '--replicas', '-r')}.`,
  'up|broker --partitions': (_, valuesOf) => `For all new topics, use --config num.partitions=${valuesOf('COUNT', '--partitions')}.`,
  'cluster --id': 'Write the id without --id.',
  'topic create -c|--topic-config': 'Write each setting as --config SETTING=VALUE.',
  'topic alter --config|--set': setTopicConfig,
  'topic list|describe --exclude-internal': 'Internal topics are hidden, unless you add --internal.',
  'topic describe -c|--print-configs': (name) => use(commandLine`config describe topic ${name}`),
  'topic describe -a|-p|--print-all|--print-partitions': (name) =>
    `The command always shows the partitions. For settings, use: ${commandLine`config describe topic ${name}`}`,
  'topic list|describe|delete -r|--regex': 'Name the topics; patterns are not supported.',
  'group reset --to': 'Use --to-earliest, --to-latest, --to-offset or --to-datetime.',
  'consume --property|--formatter-property': keysAdvice,
  'consume --timeout-ms': 'To stop at the end of the topic use --exit.',
  'consume -n|--num': (name, valuesOf) =>
    `To stop after a number of records use: ${commandLine`consume ${name} --count=${valuesOf('COUNT', '-n', '--num')}`}`,
  'consume --include|--whitelist|-r|--regex': 'Name one topic; patterns are not supported.',
  'tail|consumer --from-beginning': 'To read from the beginning use "consume".',
  'consumer --group': (_, valuesOf) => use(commandLine`consume TOPIC --group=${valuesOf('GROUP', '--group')}`),
  'produce --property|--reader-property': (name, valuesOf) =>
    `For lines with a key use: ${commandLine`produce ${name} --key-separator=${valuesOf('SEPARATOR', '--property=key.separator')}`}`,
  'user add --password':
    'Other users of this machine can see arguments. Use --password-file=FILE, the variable KAFKA_LITE_NEW_PASSWORD, or the prompt.',
  // Flags of all commands
  '--meta|--brokers|--broker-list|--bootstrap-servers|-X=brokers=|-X=bootstrap.servers=': bootstrapAdvice,
  '--zookeeper': `There is no ZooKeeper. ${bootstrapAdvice}`,
  '-X|--tls-enabled|--sasl-mechanism|--consumer.config|--producer.config': loginAdvice,
  '--no-confirm': 'To skip the question use --yes.',
};

/**
 * Finds hints for a rejected command line.
 * @returns `command`: a hint that is specific to the command. `flag`: a hint about a flag, which applies to any command
 */
export function findHints(args: readonly string[]): { readonly command: string | undefined; readonly flag: string | undefined } {
  const valuesOf: ValuesOf = (placeholder, ...flags) => {
    const values = optionValues(args, ...flags);
    return values.length === 0 ? [placeholder] : values.map(hideSecret);
  };
  const matches = Object.entries(hints).flatMap(([key, advice]) => {
    const parts = key.split(' ').map((part) => part.split('|'));
    const flags = parts.at(-1)![0]!.startsWith('-') ? parts.pop() : undefined;
    const flagAt = flags === undefined ? undefined : args.findIndex((_, at) => flags.some((flag) => isFlagAt(args, at, flag)));
    if (flagAt === -1 || !parts.every((words, at) => words.includes(args[at] ?? ''))) return [];
    // The interactive clients have --meta instead of --bootstrap-server.
    if (advice === bootstrapAdvice && ['producer', 'consumer'].includes(args[0]!)) return [];
    const name = /^[^-]/.test(args[parts.length] ?? '') ? args[parts.length]! : 'NAME';
    return [{ isGeneral: parts.length === 0, flagAt, advice: typeof advice === 'string' ? advice : advice(name, valuesOf) }];
  });
  const command = matches.find(({ isGeneral }) => !isGeneral);
  return { command: command?.advice, flag: matches.find(({ isGeneral, flagAt }) => isGeneral && flagAt !== command?.flagAt)?.advice };
}

function isFlagAt(args: readonly string[], at: number, flag: string): boolean {
  return `${args[at]}=${args[at + 1]}`.startsWith(flag.includes('=') ? flag : `${flag}=`);
}
