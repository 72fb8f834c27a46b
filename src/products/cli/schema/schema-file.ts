import { buffer } from 'node:stream/consumers';
import {
  describeInvalidSchema,
  ImportError,
  inDependencyOrder,
  inferSchemaType,
  type LocalReference,
  type LocalSchema,
  resolveImports,
} from '#init';
import { DiskError, nodePlatform } from '#platform';
import { RegistryError, schemaTypes } from '#schemas';
import { decodeText } from '#text';
import { CliError, UsageError } from '../cli-error.ts';
import { exitCodes } from '../exit-codes.ts';
import { readChoice, readSubject, type SubjectFlags } from './flags.ts';

export interface SchemaFileFlags extends SubjectFlags {
  type?: string;
  reference?: string[];
  protoPath?: string[];
  normalize?: boolean;
}

/** The arguments `[subject] [file]`. With --topic, the first argument is the file. */
export type SchemaFileArguments = readonly [string | undefined, string | undefined];

/**
 * Reads the schema file of `schema register` or `schema check`. Returns the imported schemas first, and the main schema last. @throws
 * CliError
 */
export async function readSchemaFiles([first, second]: SchemaFileArguments, flags: SchemaFileFlags): Promise<LocalSchema[]> {
  const [argument, path] = flags.topic !== undefined && second === undefined ? [undefined, first] : [first, second];
  if (path === undefined && /\.(avsc|proto|json)$/i.test(argument ?? ''))
    throw new CliError(
      `The subject is missing. Put it before ${argument}, or use --topic. If ${argument} is the subject, add - to read stdin.`,
      exitCodes.usage,
    );
  const subject = await readSubject(argument, flags);
  const type = flags.type === undefined ? undefined : readChoice('--type', flags.type, schemaTypes);
  const references = (flags.reference ?? []).map(readReference);
  if (path === undefined && process.stdin.isTTY)
    throw new CliError('The schema is missing. Name its file, or pipe it into the command.', exitCodes.usage);
  const { disk } = nodePlatform();
  const file = path === undefined || path === '-' ? undefined : path;
  try {
    const schema = decodeText(file === undefined ? await buffer(process.stdin) : disk.readFile(file), file ?? 'stdin');
    if (schema.trim() === '') throw new CliError(`${file ?? 'stdin'}: the schema is empty.`, exitCodes.invalidSchema);
    const root = { subject, schemaType: type ?? inferSchemaType(schema, file), schema, references, file: file ?? 'stdin' };
    return inDependencyOrder([resolveImports(root, { disk, protoPath: flags.protoPath ?? [], directory: '.' })]);
  } catch (error) {
    if (error instanceof DiskError) throw new CliError(`Cannot read ${error.path} (${error.code}).`, exitCodes.usage, { cause: error });
    if (!(error instanceof ImportError)) throw error;
    const fix = error.isMissing ? ' Add its directory with --proto-path, or name its subject with --reference.' : '';
    throw new CliError(`${error.message}.${fix}`, exitCodes.invalidSchema, { cause: error });
  }
}

function readReference(text: string): LocalReference {
  const [, name, subject, version] = /^(.+)=(.+?)(?::(?:(\d{1,10})|latest))?$/s.exec(text) ?? [];
  if (name === undefined || subject === undefined)
    throw new UsageError('--reference', text, 'must be NAME=SUBJECT or NAME=SUBJECT:VERSION', 'Example: shop.Money=money:1');
  return { name, subject, version: version === undefined ? undefined : Number(version) };
}

/** Rethrows a schema error with the name of the schema's file. Reports a missing reference as an invalid schema. */
export function blameSchema(schema: LocalSchema, error: unknown): never {
  if (!(error instanceof RegistryError)) throw error;
  if (error.is('INVALID_SCHEMA')) throw new RegistryError('INVALID_SCHEMA', describeInvalidSchema(schema, error.message));
  if (error.is('SUBJECT_NOT_FOUND') || error.is('VERSION_NOT_FOUND'))
    throw new RegistryError('INVALID_SCHEMA', `${schema.file}: a reference does not exist: ${error.message}`);
  throw error;
}
