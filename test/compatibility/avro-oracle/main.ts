/**
 * `npm run campaign avro-oracle -- [--pairs 10000] [--seed 1]` compares our Avro code with Apache Avro for Java. For each generated pair of
 * schemas, both must agree on validity, on the canonical texts, and on compatibility in both directions. Each must also read the payloads
 * of the other. Exits with 1 if they differ.
 */
import { parseArgs } from 'node:util';
import { SeededRandom } from '#platform';
import { type ParsedSchema, PayloadError, parseSchema, RegistryError, type SchemaText } from '#schemas';
import { finishSteps } from '#util';
import { generatePair } from './generate.ts';
import { type Answer, askApacheAvro, findRoundTripProblem, type Question } from './oracle.ts';

const { values } = parseArgs({ options: { pairs: { type: 'string', default: '10000' }, seed: { type: 'string', default: '1' } } });
const wantedPairs = Number(values.pairs);
const random = new SeededRandom(values.seed);
const counts = { pairs: 0, compatible: 0, incompatible: 0, payloads: 0, invalid: 0, javaBugs: 0, differences: 0 };

/**
 * Java fails to check the default of a field whose type contains the enclosing record, or a name that is defined later. We accept such a
 * schema if the default is valid.
 */
const javaBug = /Schema fields not set yet|Invalid default.*UnresolvedSchema/;

function parse(text: SchemaText): ParsedSchema | RegistryError {
  try {
    // A registry has checked each referenced schema before.
    for (const [index, { schema }] of text.references.entries())
      finishSteps(parseSchema({ ...text, schema, references: text.references.slice(0, index) }));
    return finishSteps(parseSchema(text));
  } catch (error) {
    if (error instanceof RegistryError) return error;
    throw error;
  }
}

/** Returns what Java should answer. */
function answerOf(schema: ParsedSchema | RegistryError, other: ParsedSchema | RegistryError): Answer {
  if (schema instanceof RegistryError) return { error: schema.message };
  const canonical = finishSteps(schema.canonicalText(false));
  if (other instanceof RegistryError) return { canonical };
  const problems = finishSteps(schema.findIncompatibilities(other, { readerIsNew: true, isLenient: false }));
  // Apache Avro does not compare logical types.
  return { canonical, readsOther: problems.every(({ rule }) => rule === 'LOGICAL_TYPE_CHANGED') };
}

function withExample(text: SchemaText, schema: ParsedSchema | RegistryError): Question[number] {
  if (schema instanceof RegistryError) return text;
  // If the whole schema is `bytes`, Confluent's serializers do not use Avro's encoding.
  if (/^(\{"type":)?"bytes"/.test(finishSteps(schema.canonicalText(false)))) return text;
  try {
    return { ...text, payload: schema.encode(schema.example()).toString('base64') };
  } catch (error) {
    if (error instanceof PayloadError && error.message.includes('no finite value')) return text;
    throw error;
  }
}

function compare(question: Question, schemas: (ParsedSchema | RegistryError)[], theirs: Answer[]): void {
  if (theirs.some(({ error = '' }, side) => javaBug.test(error) && !(schemas[side] instanceof RegistryError))) {
    counts.javaBugs++;
    return;
  }
  const ours = schemas.map((schema, side) => answerOf(schema, schemas[1 - side]!));
  let problem = ours.some(
    ({ canonical, readsOther }, side) => canonical !== theirs[side]!.canonical || readsOther !== theirs[side]!.readsOther,
  )
    ? 'the answers differ'
    : undefined;
  if (ours[0]!.readsOther !== undefined) counts.pairs++;
  for (const { error, readsOther } of ours) {
    if (error !== undefined) counts.invalid++;
    if (readsOther !== undefined) counts[readsOther ? 'compatible' : 'incompatible']++;
  }
  if (question[0]!.payload !== undefined) {
    counts.payloads += theirs[0]!.random === undefined ? 1 : 2;
    problem ??= findRoundTripProblem(schemas[0] as ParsedSchema, question[0]!, theirs[0]!);
  }
  if (problem !== undefined && ++counts.differences <= 10) console.log(JSON.stringify({ problem, texts: question, ours, theirs }));
}

while (counts.pairs < wantedPairs && counts.differences === 0) {
  // About one pair in six has an invalid schema.
  const pairs = Array.from({ length: Math.ceil(1.25 * Math.min(wantedPairs - counts.pairs, 20_000)) }, () => generatePair(random));
  const parsed = pairs.map((pair) => pair.map(parse));
  const questions = pairs.map(([first, second], index) => [withExample(first, parsed[index]![0]!), second]);
  for (const [index, answers] of askApacheAvro(questions).entries()) compare(questions[index]!, parsed[index]!, answers);
}
console.log(`${counts.pairs} valid pairs: ${counts.compatible} compatible and ${counts.incompatible} incompatible directions.`);
console.log(
  `${counts.invalid} invalid schemas, ${counts.payloads} payloads. ${counts.javaBugs} more pairs have a valid default that Java refuses.`,
);
console.log(`${counts.differences} differences from Apache Avro.`);
const isBalanced = Math.min(counts.compatible, counts.incompatible) > counts.pairs / 2;
if (!isBalanced) console.log('One verdict is too rare for a meaningful comparison. Change the generator.');
process.exitCode = counts.differences === 0 && isBalanced ? 0 : 1;
