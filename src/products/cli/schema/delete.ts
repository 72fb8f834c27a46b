import { ifFound, type SchemaRegistry, type Version } from '#schemas';
import { pluralize } from '#text';
import { confirm, confirmLoss } from '../confirm.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printJson } from '../print.ts';
import { readSubject, readVersion, type SubjectFlags } from './flags.ts';
import { explainNotFound, withRegistry } from './with-registry.ts';

export interface SchemaDeleteFlags extends SubjectFlags {
  schemaVersion?: string;
  permanent?: boolean;
  yes?: boolean;
}

/** `schema delete`: soft-deletes a subject or a version. With --permanent, it then also hard-deletes the subject or version. */
export async function schemaDelete(argument: string | undefined, flags: SchemaDeleteFlags): Promise<ExitCode> {
  const subject = await readSubject(argument, flags, { needsTopic: true });
  const version = flags.schemaVersion === undefined ? undefined : readVersion(flags.schemaVersion);
  const { permanent = false } = flags;
  const deleted = await withRegistry(flags, (registry) =>
    remove(registry, subject, version, flags).catch((error) => explainNotFound(registry, subject, error)),
  );
  const result = permanent ? ' permanently.' : '. Records with these schemas can still be read.';
  if (flags.json) printJson({ subject, deleted, permanent });
  else print(`Deleted ${deleted.length === 1 ? 'version' : 'versions'} ${deleted.join(', ')} of ${subject}${result}\n`);
  return exitCodes.ok;
}

async function remove(registry: SchemaRegistry, subject: string, version: Version | undefined, { permanent, yes }: SchemaDeleteFlags) {
  // Resolve the version number first, because `latest` would mean a different version after the soft delete.
  const found =
    version === undefined ? undefined : await registry.getVersion(subject, version, { deleted: permanent && version !== 'latest' });
  const send = async (permanent: boolean) =>
    found === undefined
      ? registry.deleteSubject(subject, { permanent })
      : [await registry.deleteVersion(subject, found.version, { permanent })];
  if (!permanent) {
    await confirmLoss({ yes }, 'Records with these schemas can still be read. Delete?', async () =>
      (found === undefined ? await registry.listVersions(subject) : [found.version]).map((each) => `version ${each} of ${subject}`),
    );
    return send(false);
  }
  const count = found === undefined ? (await registry.listVersions(subject, { deleted: true })).length : 1;
  const consequence = 'Records with these schemas may never be decoded again.';
  if (!yes) await confirm(`Delete ${pluralize(count, 'version')} of ${subject} permanently? ${consequence}`, consequence);
  // Ignore "not found", because the versions may already be soft-deleted.
  await ifFound(send(false));
  return send(true);
}
