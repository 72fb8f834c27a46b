import { addClusterOptions, collectValues, examplesHelp } from '../common/command-help.ts';
import type { Command } from '../parser.ts';

/** Adds `consume`, `produce` and `tail`. They work with any Kafka cluster. */
export function addRecordCommands(program: Command): void {
  addProduceCommand(program);
  addConsumeCommand(program);
  addTailCommand(program);
}

const registryHelp = 'schema registry, such as https://USER:PASSWORD@HOST:8081 (default: the one in the brokers)';

const positionHelp = `
Positions for --offset and --until:
  beginning, end  the first record, or the current end
  17              this offset in each partition; a number is never a time
  +10             10 offsets after the first record of each partition
  -10             the last 10 records of each partition
  newest:10       the newest 10 records of all partitions together
  group:NAME      the committed offsets of this group
  @TIME           @2026-11-25T08:30:00 (UTC by default), or milliseconds since 1970
`;

const formatHelp = `
Placeholders for --format (-f), as in kcat and rpk:
  %k %v       key, value; %k{hex} and %v{base64} print the bytes, even with a schema
  %k{long}    a binary Long; also {integer}, {double}, {uuid}, {text}, or {auto} to guess
  %K %V       length of the key and of the value in bytes, -1 for null
  %t %p %o    topic, partition, offset
  %T          timestamp in milliseconds since 1970
  %h %H       headers, number of headers
  %s %S %d    same as %v %V %T
  \\n \\t \\xNN  newline, tab, any byte
`;

function addOutputOptions(command: Command): Command {
  return command
    .option('-t, --topic <name>', 'topic, instead of the argument')
    .option('-p, --partition <n,...>', 'only these partitions')
    .option(
      '--output <format>',
      'text (one value per line), ndjson (one complete record per line), json, or raw (values without separators)',
    )
    .option('-f, --format <text>', 'a custom format, see below')
    .option('--null <text>', 'text to print for null', '')
    .option('-k, --key <text>', 'only records with this key')
    .option('--key-base64 <bytes>', 'only records with this binary key')
    .option('-H, --header <name=value>', 'only records with this header (repeatable)', collectValues)
    .option('--contains <text>', 'only records with this text in the key, the value or a header (repeatable)', collectValues)
    .option('--where <condition>', "only records whose JSON value meets a condition, such as '$.price>=5' (repeatable)", collectValues)
    .option('-c, --count <N>', 'exit after printing this many records')
    .option(
      '--isolation-level <level>',
      'read_committed, or read_uncommitted to include records of open and aborted transactions',
      'read_committed',
    )
    .option('--no-decode', 'print the bytes of keys and values that name a schema, instead of their JSON')
    .option('--schema-registry <url>', registryHelp);
}

function addConsumeCommand(program: Command): void {
  const consume = addOutputOptions(
    addClusterOptions(program.command('consume [topic]').description('print the existing and new records of a topic')),
  )
    .option('--offset <position>', 'where to start, see below (default: beginning)')
    .option('-o <value>', 'short for --output or --offset, depending on the value (repeatable)', collectValues)
    .option('-e, --exit', 'exit at the current end of the topic')
    .option('--until <position>', 'exit at this position, in the same format as --offset')
    .option('-g, --group <name>', 'read as a member of this consumer group, and commit the offsets of printed records');
  consume
    .addHelpText(
      'after',
      `${positionHelp}${formatHelp}${examplesHelp('consume orders -e', "consume orders -e --where '$.customer.country=NZ' --contains tea", "consume orders -o -10 -e -f '%p %o %k=%v\\n'", 'consume orders --offset=@2026-11-25T08:30:00 --until=@2026-11-25T09:00:00 -o ndjson', 'consume orders --group=readers -c 100')}`,
    )
    .runs(async () => (await import('./consume-command.ts')).runConsume);
}

function addTailCommand(program: Command): void {
  addOutputOptions(
    addClusterOptions(program.command('tail [topic]').description('print the last records of each partition, and new records')),
  )
    .option('-n, --last <N>', 'number of existing records to print per partition', '0')
    .option('-o <format>', 'same as --output', collectValues)
    .addHelpText('after', `${formatHelp}${examplesHelp('tail orders', 'tail orders -n 10 -o ndjson', 'tail orders --key=alice')}`)
    .runs(async () => (await import('./consume-command.ts')).runTail);
}

function addProduceCommand(program: Command): void {
  addClusterOptions(program.command('produce [topic]').description('write records from stdin, one per line'))
    .option('-t, --topic <name>', 'topic, instead of the argument')
    .option(
      '-i, --input <format>',
      'text (one value per line), ndjson (as printed by consume --output=ndjson), json, or raw (the whole input is one value)',
      'text',
    )
    .option('-p, --partition <n>', 'write to this partition (default: by key; a record from this topic keeps its partition)')
    .option('--keep-partitions', 'write each ndjson or json record to the partition in its "partition" field')
    .option('-k, --key <text>', 'key for records without one')
    .option('-K, --key-separator <text>', 'separator between key and value in a line')
    .option('-H, --header <name=value>', 'a header for all records (repeatable)', collectValues)
    .option('-Z, --tombstone', 'treat empty values as null')
    .option('--timestamp <time>', 'timestamp for records without one (default: now)')
    .option('--allow-expired', "also write records that are older than the topic's retention, which deletes them at once")
    .option('-z, --compression <codec>', 'none, gzip, snappy, lz4 or zstd', 'none')
    .option('--acks <level>', 'all or 1; both wait for all in-sync replicas', 'all')
    .option('--no-idempotence', 'for clusters without idempotent producers: fail instead of retrying when a write may have succeeded')
    .option('--resume <name>', 'copy the records of another topic exactly once, even across several runs; see below')
    .option('--append', 'let a new --resume append to a topic that already has records')
    .option('--encode', 'require a schema, and also encode records that have an "offset" (default: use the schema if the topic has one)')
    .option('--no-encode', 'write the input as it is, even if the topic has a schema')
    .option('--value-subject <name>', 'encode values with this subject (default: TOPIC-value)')
    .option('--value-version <n>', 'with this version of the subject (default: the latest)')
    .option('--value-schema-id <n>', 'with the schema that has this id')
    .option('--value-message <name>', 'as this Protobuf message (default: the first one)')
    .option('--key-subject <name>', 'encode keys with this subject (default: TOPIC-key)')
    .option('--key-version <n>', 'like --value-version, for keys')
    .option('--key-schema-id <n>', 'like --value-schema-id, for keys')
    .option('--key-message <name>', 'like --value-message, for keys')
    .option('--schema-registry <url>', registryHelp)
    .addHelpText(
      'after',
      `
--resume=NAME stores the progress of each source partition in the target cluster, in the same transactions as the records. If a run is interrupted,
run the same command again: it skips records that the target already has. Consumers with isolation.level=read_committed see each record once.
${examplesHelp('produce orders', 'produce orders -K : -H source=shell -z zstd', 'produce orders --input=ndjson')}`,
    )
    .runs(async () => (await import('./produce-command.ts')).runProduce);
}
