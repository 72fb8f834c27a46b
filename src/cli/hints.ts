/** Hints for users of rpk, kcat and Kafka's tools. They are shown only after the parser has rejected a command line. */

const use = (command: string) => `Use: kafka-lite-cluster ${command}`;
const keysAdvice = "To print keys and other parts of records use a format, as in: consume NAME -f '%k=%v\\n'.";
const bootstrapAdvice = 'Name the brokers with --bootstrap-server, as in: -b localhost:8080';
const loginAdvice = 'Put TLS and login settings into a file of Kafka client properties, and use --command-config=FILE.';

/**
 * Advice by what the user has typed. A key has the first words of a command, a flag, or both. A bar separates alternatives, and the first
 * match wins. A flag with `=TEXT` matches only a value that starts with TEXT. `NAME` in the advice becomes the argument after the words.
 */
export const hints: Readonly<Record<string, string>> = {
  // rpk's commands
  'topic consume|read': use('consume NAME'),
  'topic produce|write': use('produce NAME'),
  'topic trim-prefix|trim|truncate|purge|clear': `${use('topic empty NAME')}\nTo delete only older records, use the console or DELETE /v1/topics/NAME/records.`,
  'topic add-partitions': `${use('topic alter NAME --partitions=6')}\nThe number is the new total.`,
  'topic alter-config|config': use('config set topic NAME retention.ms=7d'),
  'topic describe-storage|info': use('topic describe NAME'),
  'topic ls': use('topic list'),
  'topic rm|remove': use('topic delete NAME'),
  'group seek': use('group reset NAME --all-topics --to-earliest'),
  'group offset-delete': use('group delete-offsets NAME --topic=orders'),
  'group ls': use('group list'),
  'cluster health': use('doctor -b localhost:8080'),
  'cluster info|metadata|describe|logdirs|brokers': use('cluster status'),
  'cluster config': use('config describe broker default'),
  'quorum add-voter|remove-voter': `The controller chooses the voters. ${use('config set broker default controller.quorum.target.voters=5')}`,
  'cluster quotas': use('quota list'),
  'cluster partitions': use('cluster balance --dry-run'),
  'registry|sr schema create': use('schema register orders-value order.avsc'),
  'registry|sr schema get': use('schema get NAME'),
  'registry|sr schema check-compatibility': use('schema check orders-value order.avsc'),
  'registry|sr schema|subject delete': use('schema delete NAME'),
  'registry|sr compatibility-level|mode': use('schema config'),
  'registry|sr|schema-registry|schemas': use('schema list'),
  'schema create': use('schema register NAME order.avsc'),
  'security|acl user': use('user list'),
  security: use('acl list'),
  'acl create': use('acl add --user=alice --allow=read,write --topic=orders'),
  'acl delete': use('acl remove --user=alice --topic=orders'),
  'user create': use('user add NAME'),
  'user delete|rm|del': use('user remove NAME'),
  'user passwd|password|update|alter': 'To change the password use: kafka-lite-cluster user add NAME',
  'container|redpanda start': use('up'),
  start: use('up'),
  version: use('--version'),
  // Kafka's tools. `kafka-tool-options.ts` translates those that have the same arguments.
  'delete-records': use('topic empty orders'),
  'get-offsets|log-dirs': use('topic describe'),
  'reassign-partitions|leader-election': use('cluster balance --dry-run'),
  'broker-api-versions': use('cluster status'),
  'server-start': use('broker --properties=server.properties'),
  'acl --add': 'Use for example: kafka-lite-cluster acl add --user=alice --allow=read,write --topic=orders',
  'acl --list': use('acl list'),
  'acl --remove': 'Use for example: kafka-lite-cluster acl remove --user=alice --topic=orders',
  '-L': 'To list topics with their leaders use: kafka-lite-cluster topic describe',
  // Flags of one command
  'up --brokers|--nodes|-n': 'To choose the number of brokers use --count, as in: up --count=3',
  'up|broker --replication-factor|--replicas|-r': 'For all new topics, use --config default.replication.factor=3.',
  'up|broker --partitions': 'For all new topics, use --config num.partitions=3.',
  'graduate --kafka': 'Remove --kafka. The command prints the commands that start Apache Kafka.',
  'cluster --id': 'Write the id without --id, as in: cluster retire 4',
  'topic create -c|--topic-config': 'Use --config, as in: topic create NAME --config retention.ms=7d',
  'topic alter --config|--set': use('config set topic NAME retention.ms=7d'),
  'topic list|describe --exclude-internal': 'Internal topics are hidden, unless you add --internal.',
  'topic describe -c|--print-configs': use('config describe topic NAME'),
  'topic describe -a|-p|--print-all|--print-partitions':
    'The command always shows the partitions. For settings, use: config describe topic NAME',
  'topic list|describe|delete -r|--regex': 'Name the topics; patterns are not supported.',
  'group reset --to': 'Use --to-earliest, --to-latest, --to-offset or --to-datetime.',
  'consume --property|--formatter-property': keysAdvice,
  'consume --timeout-ms': 'To stop at the end of the topic use --exit.',
  'consume -n|--num': 'To stop after a number of records use --count, as in: consume NAME --count=10',
  'consume --include|--whitelist|-r|--regex': 'Name one topic; patterns are not supported.',
  'tail|consumer --from-beginning': 'To read from the beginning use "consume".',
  'consumer --group': use('consume orders --group=readers'),
  'produce --property|--reader-property': 'For lines with a key use --key-separator, as in: produce NAME -K :',
  'user add --password':
    'Other users of this machine can see arguments. Use --password-file=FILE, the variable KAFKA_LITE_NEW_PASSWORD, or the prompt.',
  // Flags of all commands
  '--brokers|--broker-list|--bootstrap-servers|-X=brokers=|-X=bootstrap.servers=': bootstrapAdvice,
  '--zookeeper': `There is no ZooKeeper. ${bootstrapAdvice}`,
  '-X|--tls-enabled|--sasl-mechanism|--consumer.config|--producer.config': loginAdvice,
  '--no-confirm': 'To skip the question use --yes.',
};

/**
 * Finds the advice for a rejected command line. Values of flags never appear in it, because they can be secret.
 * @returns the advice about the command, and that about a flag which means the same in all commands
 */
export function findHints(args: readonly string[]): { readonly command: string | undefined; readonly flag: string | undefined } {
  const matches = Object.entries(hints).flatMap(([key, advice]) => {
    const parts = key.split(' ').map((part) => part.split('|'));
    const flags = parts.at(-1)![0]!.startsWith('-') ? parts.pop() : undefined;
    const flagAt = flags === undefined ? undefined : args.findIndex((_, at) => flags.some((flag) => isFlagAt(args, at, flag)));
    if (flagAt === -1 || !parts.every((words, at) => words.includes(args[at] ?? ''))) return [];
    const name = /^[\w.][\w.-]*$/.test(args[parts.length] ?? '') ? args[parts.length]! : 'NAME';
    return [{ isGeneral: parts.length === 0, flagAt, advice: advice.replaceAll(/\bNAME\b/g, name) }];
  });
  const command = matches.find(({ isGeneral }) => !isGeneral);
  return { command: command?.advice, flag: matches.find(({ isGeneral, flagAt }) => isGeneral && flagAt !== command?.flagAt)?.advice };
}

function isFlagAt(args: readonly string[], at: number, flag: string): boolean {
  return `${args[at]}=${args[at + 1]}`.startsWith(flag.includes('=') ? flag : `${flag}=`);
}
