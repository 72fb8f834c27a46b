import { dirname } from 'node:path';
import { expect, test } from 'vitest';
import { NodeClock } from '#platform';
import { parseSchema, resolveReferences, type SchemaRequest, type SchemaText } from '#schemas';
import { createTestRegistry } from '#schemas/testing.ts';
import { finishSteps, wait } from '#util';
import { askApacheAvro, findRoundTripProblem } from '../avro-oracle/oracle.ts';
import { type FileInJar, filesInJars } from './jars.ts';

const files = filesInJars('.avsc');
const titleOf = ({ jar, path }: FileInJar) => `${jar.replace(/-\d.*/, '')}: ${path}`;

/** Avro has no import statement. In these projects, a file imports the files of its folder that have the name of a type that it uses. */
function importsOf(file: FileInJar): FileInJar[] {
  const direct = files.filter(
    (other) => other !== file && other.jar === file.jar && dirname(other.path) === dirname(file.path) && usesType(file, typeOf(other)),
  );
  return [...new Set(direct.flatMap((other) => [...importsOf(other), other]))];
}

const typeOf = ({ path }: FileInJar) => path.slice(path.lastIndexOf('/') + 1, -'.avsc'.length);
const usesType = ({ text }: FileInJar, fullName: string) => fullName.includes('.') && text.includes(`"${fullName}"`);

function textOf(file: FileInJar): SchemaText {
  return { type: 'AVRO', schema: file.text, references: importsOf(file).map((other) => ({ name: typeOf(other), schema: other.text })) };
}

/** Calls `check` for each file, and returns the errors by file. */
async function findFailures(check: (file: FileInJar, index: number) => unknown): Promise<Record<string, string>> {
  const failures: Record<string, string> = {};
  for (const [index, file] of files.entries()) {
    try {
      await check(file, index);
    } catch (error) {
      failures[titleOf(file)] = (error as Error).message;
    }
  }
  return failures;
}

test('there are hundreds of files from five projects, some with imports', () => {
  expect(files.length).toBeGreaterThan(300);
  expect(new Set(files.map(({ jar }) => jar)).size).toBeGreaterThanOrEqual(5);
  expect(files.filter((file) => importsOf(file).length > 0).length).toBeGreaterThan(10);
});

test('each file gets the same canonical text as in Apache Avro, and its payloads round-trip in both directions', async () => {
  const schemas = files.map((file) => finishSteps(parseSchema(textOf(file))));
  const payloads = schemas.map((schema) => schema.encode(schema.example()).toString('base64'));
  const answers = askApacheAvro(files.map((file, index) => [{ ...textOf(file), payload: payloads[index]! }]));

  const failures = await findFailures((file, index) => {
    const [schema, answer] = [schemas[index]!, answers[index]![0]!];
    const canonical = finishSteps(schema.canonicalText(false));
    const reparsed = finishSteps(parseSchema({ ...textOf(file), schema: canonical }));
    expect(canonical).toBe(answer.canonical ?? answer.error);
    expect(finishSteps(reparsed.canonicalText(false))).toBe(canonical);
    expect(finishSteps(reparsed.findIncompatibilities(schema, { readerIsNew: true, isLenient: false }))).toEqual([]);
    expect(schema.decode(Buffer.from(payloads[index]!, 'base64'))).toBe(schema.example());
    expect(findRoundTripProblem(reparsed, { ...textOf(file), payload: payloads[index]! }, answer)).toBeUndefined();
  });

  expect(failures).toEqual({});
}, 120_000);

test('each Avro file, except an oversized one, registers with its imports as references, and can encode and decode a record', async () => {
  const registry = createTestRegistry();
  const requestOf = (file: FileInJar): SchemaRequest => ({
    schemaType: 'AVRO',
    schema: file.text,
    references: importsOf(file).map((other) => ({ name: typeOf(other), subject: titleOf(other), version: 1 })),
  });
  const findVersion = (subject: string, version: number) => wait(registry.getVersion(subject, version));

  const failures = await findFailures(async (file) => {
    for (const other of importsOf(file)) await registry.register(titleOf(other), requestOf(other));
    const { id } = await registry.register(titleOf(file), requestOf(file));
    const stored = await registry.getSchema(id);
    const schema = finishSteps(parseSchema(await new NodeClock().scheduler.run(resolveReferences(stored, titleOf(file), findVersion))));
    expect(schema.decode(schema.encode(schema.example()))).toBe(schema.example());
    expect(await registry.lookUp(titleOf(file), { ...requestOf(file), schema: stored.schema })).toMatchObject({ id, version: 1 });
  });

  const tooLarge = 'acryl_datahub: datahub/metadata/schema.avsc';
  expect(failures).toEqual({ [tooLarge]: expect.stringContaining('has 1228722 characters, but the limit is 1000000') });
  const withoutIndentation = files.find((file) => titleOf(file) === tooLarge)!.text.replace(/^ +/gm, '');
  expect(await registry.register(tooLarge, { schema: withoutIndentation })).toMatchObject({ version: 1 });
}, 120_000);
