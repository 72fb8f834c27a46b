import { addClusterOptions, collectValues } from '../common/command-help.ts';
import { exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

const commonCodes = { 3: 'not found: no such subject, version or id', 4: 'not ready: the registry does not respond in time' };
const schemaCodes = { 5: 'incompatible with an earlier version', 6: 'invalid schema, or a missing import or reference' };

/** Adds the `schema` commands. Except for `schema takeover`, they work with any registry that has Confluent's API. */
export function addSchemaCommands(program: Command): void {
  const schema = program.command('schema').description('list, register, check, delete and import the schemas of a registry');
  schema.addHelpText('after', help(['list', 'register --topic=orders order.avsc', 'check --topic=orders order.avsc'], schemaCodes));
  const add = (name: string, description: string) =>
    addClusterOptions(schema.command(name).description(description))
      .option('--registry <url>', 'use another registry than that of the brokers')
      .option('--registry-config <file>', 'login and certificates for --registry: basic.auth.user.info, bearer.auth.token, ssl.*');

  add('list', 'list subjects with their latest version')
    .option('--prefix <text>', 'only subjects that start with this text')
    .option('--all-versions', 'list every version')
    .option('--deleted', 'list every version, also soft-deleted ones')
    .addHelpText('after', help(['list', 'list --prefix=orders --all-versions', 'list --registry=http://registry:8081']))
    .runs(async () => (await import('./read.ts')).schemaList);
  addTopicOptions(add('get [subject]', 'print a schema'))
    .option('--schema-version <number>', 'version of the subject (default: latest)')
    .option('--id <id>', 'id or GUID of the schema, instead of a subject')
    .option('--deleted', 'also find soft-deleted versions')
    .addHelpText('after', help(['get orders-value', 'get --topic=orders --schema-version=1', 'get --id=7']))
    .runs(async () => (await import('./read.ts')).schemaGet);
  addFileOptions(add('register [subject] [file]', 'register a schema from a file or stdin, after the files that it imports'))
    .addHelpText(
      'after',
      help(['register orders-value order.avsc', 'register --topic=orders --proto-path=proto proto/shop/order.proto'], schemaCodes),
    )
    .runs(async () => (await import('./register.ts')).schemaRegister);
  addFileOptions(add('check [subject] [file]', 'check that a schema is valid and compatible; changes nothing'))
    .option('--allow-new', 'accept a subject that has no version yet')
    .addHelpText('after', help(['check orders-value order.avsc', 'check --topic=orders < order.avsc'], { 0: 'compatible', ...schemaCodes }))
    .runs(async () => (await import('./check.ts')).schemaCheck);
  addTopicOptions(add('delete [subject]', 'delete a subject or one version; records can still be read, unless --permanent is given'))
    .option('--schema-version <number>', 'delete only this version, or latest')
    .option('--permanent', 'also remove the schemas, so that their records cannot be decoded any more')
    .option('-y, --yes', 'do not ask for confirmation; scripts need this for --permanent')
    .addHelpText('after', help(['delete orders-value --schema-version=2', 'delete --topic=orders --permanent']))
    .runs(async () => (await import('./delete.ts')).schemaDelete);
  addTopicOptions(add('config [subject]', 'show or set the compatibility level and the mode of a subject, or of the registry'))
    .option('--compatibility <level>', 'BACKWARD, FORWARD or FULL, each also with _TRANSITIVE; or NONE')
    .option('--compatibility-policy <policy>', 'STRICT, or LENIENT: let JSON schemas add and remove optional properties')
    .option('--mode <mode>', 'READWRITE, READONLY or IMPORT')
    .option('--unset', 'remove the own config and mode, so that the defaults apply')
    .addHelpText('after', help(['config', 'config --topic=orders --compatibility=FULL']))
    .runs(async () => (await import('./config.ts')).schemaConfig);
  add('import <url>', 'copy another registry with its ids, versions, configs and modes')
    .option('--source-config <file>', 'login and certificates for the source, as in --registry-config')
    .option('--dry-run', 'show what would be copied, and check for conflicts')
    .addHelpText(
      'after',
      `
Run the command again to continue after an interruption, or to copy what is new. It does not change the source.
${help(['import http://registry:8081 --dry-run', 'import http://registry:8081'], {
  3: null,
  5: 'the registries use the same id or version for different schemas; nothing changed',
  6: 'some schemas were rejected; the others were copied',
})}`,
    )
    .runs(async () => (await import('./import.ts')).schemaImport);
  addClusterOptions(
    schema.command('takeover').description('let the brokers write the topic _schemas of another registry, which has stopped'),
  )
    .option('-y, --yes', 'confirm that the other registry has stopped')
    .addHelpText('after', help(['takeover'], { 3: null }))
    .runs(async () => (await import('./takeover.ts')).schemaTakeover);
}

function addTopicOptions(command: Command): Command {
  return command.option('--topic <name>', 'use the subject NAME-value').option('--key', 'with --topic: use the subject NAME-key');
}

function addFileOptions(command: Command): Command {
  return addTopicOptions(command)
    .option('--type <type>', 'avro, protobuf or json (default: inferred from the extension or the text)')
    .option('--reference <name=subject[:version]>', 'a registered schema that this one uses (repeatable)', collectValues)
    .option('-I, --proto-path <directory>', 'where to find imports (repeatable; default: at the file, and above it)', collectValues)
    .option('--normalize', 'ignore differences in order that do not change the meaning');
}

function help(examples: readonly string[], codes: Readonly<Record<string, string | null>> = {}): string {
  return `
Examples:
${examples.map((example) => `  kafka-lite-cluster schema ${example}`).join('\n')}
${exitCodesHelp({ ...commonCodes, ...codes })}`;
}
