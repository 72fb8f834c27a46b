import { expect, test, vi } from 'vitest';
import { RegistryError, type SchemaRegistry } from '#schemas';
import { createTestRegistry } from '#schemas/testing.ts';
import { applyImport, countChanges } from './apply-import.ts';
import { planImport, readContent } from './import-plan.ts';

const record = (name: string, type = 'int') => ({ schema: JSON.stringify({ type: 'record', name, fields: [{ name: 'a', type }] }) });
const using = (name: string, type: string, subject: string) => ({
  ...record(name, type),
  references: [{ name: type, subject, version: 1 }],
});

/** A registry with gaps in its ids, references against the order of names, soft deletions, a context, configs and modes. */
async function createSource(): Promise<SchemaRegistry> {
  const source = createTestRegistry();
  await source.register('gone', record('Gone'));
  await source.deleteSubject('gone');
  await source.deleteSubject('gone', { permanent: true });
  await source.register('z', record('Z'));
  await source.register('a', using('A', 'Z', 'z'));
  await source.register('m', { ...record('M'), metadata: { properties: { owner: 'shop' } } });
  await source.register('m', record('M', 'long'));
  await source.deleteVersion('m', 1);
  await source.register('y', record('Y'));
  await source.register('b', using('B', 'Y', 'y'));
  await source.deleteSubject('b');
  await source.deleteSubject('y');
  await source.register(':.test:z', record('Other'));
  await source.register(':.test:a', using('A', 'Other', 'z'));
  await source.updateConfig(undefined, { compatibilityLevel: 'FULL' });
  await source.updateConfig('m', { compatibilityLevel: 'NONE', defaultMetadata: { properties: { late: 'yes' } } });
  await source.updateConfig(':.test:', { compatibilityLevel: 'FORWARD' });
  await source.setMode('a', 'READONLY');
  return source;
}

async function copy(source: SchemaRegistry, target: SchemaRegistry, stopAfter = Number.POSITIVE_INFINITY) {
  const plan = await planImport(await readContent(source), target);
  expect(plan.conflicts).toEqual([]);
  let done = 0;
  const result = await applyImport(target, plan, {
    isStopped: () => done >= stopAfter,
    onProgress: (count) => (done = count),
    onModeNotRestored: (_, error) => expect.unreachable(error.message),
  });
  return { plan, ...result };
}

test('an import copies the whole registry, and a second import writes only what is new', async () => {
  const [source, target] = [await createSource(), createTestRegistry()];

  expect(await copy(source, target)).toMatchObject({ copied: 8, deleted: 3, configs: 3, modes: 1, rejected: [] });
  expect(await readContent(target)).toEqual(await readContent(source));
  expect((await copy(source, target)).plan).toMatchObject({ missing: [], existing: 8, importScopes: new Map(), configs: new Map() });

  await source.deleteMode('a');
  await source.register('a', { ...using('A', 'Z', 'z'), metadata: { properties: { version: '2' } } });
  await source.setMode('a', 'READONLY');
  expect(await copy(source, target)).toMatchObject({ copied: 1, deleted: 0, configs: 0, modes: 0, rejected: [] });
  expect(await readContent(target)).toEqual(await readContent(source));
});

test("an import that is stopped at any point restores the registry's modes, and the next import copies the rest", async () => {
  const source = await createSource();
  const expected = await readContent(source);
  const changes = countChanges(await planImport(expected, createTestRegistry()));

  for (let stopAfter = 0; stopAfter <= changes; stopAfter++) {
    const target = createTestRegistry();
    const { copied, deleted, configs } = await copy(source, target, stopAfter);
    expect(copied + deleted + configs).toBe(stopAfter);
    expect([...(await readContent(target)).settings.values()].map(({ mode }) => mode)).not.toContain('IMPORT');

    await copy(source, target);
    expect(await readContent(target)).toEqual(expected);
  }
});

test("an import restores the target's global mode after a failure, and resets the IMPORT mode left by a killed import", async () => {
  const [source, target] = [await createSource(), createTestRegistry()];
  await target.setMode(undefined, 'READONLY');
  vi.spyOn(target, 'deleteVersion').mockRejectedValueOnce(new RegistryError('STORE_ERROR', 'down'));

  await expect(copy(source, target)).rejects.toThrow('down');
  expect(await target.getMode(undefined)).toBe('READONLY');

  await source.setMode(undefined, 'READONLY');
  await target.setMode(undefined, 'IMPORT', { force: true });
  await copy(source, target);
  expect(await target.getMode(undefined)).toBe('READWRITE');
});

test('an import ignores status 400 when it lists aliases, but fails on status 400 when it reads a config', async () => {
  const source = await createSource();
  const expected = await readContent(source);
  const badRequest = new RegistryError(400, 'Bad Request');
  const listSchemas = source.listSchemas.bind(source);
  vi.spyOn(source, 'listSchemas').mockImplementation((options) => (options?.aliases ? Promise.reject(badRequest) : listSchemas(options)));

  expect(await readContent(source)).toEqual(expected);

  vi.spyOn(source, 'getConfig').mockRejectedValue(badRequest);
  await expect(readContent(source)).rejects.toBe(badRequest);
});

test('schema ids and version numbers that the target registry uses for other schemas are reported as conflicts', async () => {
  const target = createTestRegistry();
  await target.register('m', record('Own'));
  await target.register('own', record('Second'));

  const { conflicts } = await planImport(await readContent(await createSource()), target);

  expect(conflicts).toEqual([
    'z version 1 has id 2 in the source. Here, this id belongs to another schema: own version 1.',
    'm version 1 has id 4 in the source, but id 1 here.',
  ]);
});

test('an import reports a rejected schema and the schemas that reference it; a rerun ignores differences in formatting', async () => {
  const target = createTestRegistry();
  const content = await readContent(await createSource());
  const versions = content.versions.map((each) => ({ ...each, schema: each.subject === 'z' ? '{' : ` ${each.schema}` }));
  const control = { isStopped: () => false, onProgress: () => {}, onModeNotRestored: () => {} };

  const result = await applyImport(target, await planImport({ ...content, versions }, target), control);

  expect(result).toMatchObject({
    copied: 6,
    rejected: [expect.stringMatching(/^z version 1: Invalid schema/), 'a version 1: It references z version 1, which was not copied.'],
  });
  expect(await planImport({ ...content, versions }, target)).toMatchObject({ conflicts: [], existing: 6 });
});
