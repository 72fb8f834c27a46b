import { listAllVersions, type SchemaContent, type SchemaId, type SchemaRegistry, type SubjectVersion } from '#schemas';
import { indentJson } from '#text';
import { CliError, UsageError } from '../cli-error.ts';
import { formatTable } from '../common/table.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printJson, printNotice } from '../print.ts';
import { readSubject, readVersion, type SubjectFlags } from './flags.ts';
import { explainNotFound, type RegistryFlags, withRegistry } from './with-registry.ts';

export interface SchemaListFlags extends RegistryFlags {
  prefix?: string;
  allVersions?: boolean;
  deleted?: boolean;
}

/** `schema list`: prints one line for each subject or version, in all contexts. */
export async function schemaList(flags: SchemaListFlags): Promise<ExitCode> {
  const { prefix, deleted = false, allVersions = deleted } = flags;
  const versions = await withRegistry(flags, (registry) => listAllVersions(registry, { prefix, deleted, latestOnly: !allVersions }));
  const rows = versions.map(({ subject, version, id, schemaType, deleted }) => ({ subject, version, id, schemaType, deleted }));
  if (flags.json) printJson(rows);
  else if (rows.length === 0) printNotice(prefix ? `No subject starts with "${prefix}".` : 'The registry has no schemas.');
  else {
    const cells = rows.map((row) => [row.subject, String(row.version), String(row.id), row.schemaType, row.deleted ? 'deleted' : 'active']);
    print(
      formatTable(
        ['SUBJECT', 'VERSION', 'ID', 'TYPE', ...(deleted ? ['STATE'] : [])],
        deleted ? cells : cells.map((row) => row.slice(0, -1)),
      ),
    );
  }
  return exitCodes.ok;
}

export interface SchemaGetFlags extends SubjectFlags {
  schemaVersion?: string;
  id?: string;
  deleted?: boolean;
}

/** `schema get`: prints only the schema on stdout, so that it can be saved in a file. */
export async function schemaGet(argument: string | undefined, flags: SchemaGetFlags): Promise<ExitCode> {
  const found = await withRegistry(flags, await selectSchema(argument, flags));
  if (flags.json) {
    printJson(found);
    return exitCodes.ok;
  }
  const { subject, version, id, schemaType, schema, references = [] } = found;
  if (subject !== undefined) printNotice(`${subject}, version ${version}, id ${id}, ${schemaType}`);
  for (const { name, subject, version } of references) printNotice(`references ${name}=${subject}:${version}`);
  print(`${(schemaType !== 'PROTOBUF' && process.stdout.isTTY ? indentJson(schema) : schema).trimEnd()}\n`);
  return exitCodes.ok;
}

async function selectSchema(
  argument: string | undefined,
  flags: SchemaGetFlags,
): Promise<(registry: SchemaRegistry) => Promise<SchemaContent & Partial<SubjectVersion>>> {
  if (flags.id === undefined) {
    const subject = await readSubject(argument, flags);
    const version = readVersion(flags.schemaVersion ?? 'latest');
    return (registry) =>
      registry.getVersion(subject, version, { deleted: flags.deleted }).catch((error) => explainNotFound(registry, subject, error));
  }
  if ((argument ?? flags.topic ?? flags.schemaVersion) !== undefined)
    throw new CliError('--id cannot be combined with a subject or a version. Remove one of them.', exitCodes.usage);
  const id = readId(flags.id);
  return async (registry) => ({ ...(typeof id === 'number' && { id }), ...(await registry.getSchema(id)) });
}

function readId(text: string): SchemaId {
  if (/^\d{1,10}$/.test(text)) return Number(text);
  if (/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(text)) return text.toLowerCase();
  throw new UsageError('--id', text, 'must be a number or a GUID');
}
