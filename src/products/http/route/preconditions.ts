import Type from 'typebox';
import { type Facts, formatFact } from '#text';
import { HttpProblem, quote } from '../errors/problem.ts';
import type { RouteContext } from './context.ts';
import { text } from './schemas.ts';

/** The thing that a route changes. With If-Match, a client names the facts about it that must still hold. */
export interface Target<Input, Context = RouteContext> {
  /** Such as `topic`, for messages. */
  readonly noun: string;
  /** The names of the facts, in Markdown, for the documentation. */
  readonly facts: string;
  /** Completes `The NOUN ...` if If-Match fails. Default: the fact that differs. */
  readonly changed?: string;
  /** Reads the current facts, with the client's rights. Returns undefined or throws a 404 error if the target does not exist. */
  read(input: Input, context: Context): Promise<Facts | undefined>;
}

/** The schema of the precondition headers, for a route with this target. */
export function preconditionHeaders({ noun, facts }: Target<never>): Type.TObject {
  return Type.Object({
    'if-match': Type.Optional(text('text', { description: `Facts about the ${noun} that must still hold: ${facts}` })),
    'if-none-match': Type.Optional(text('text', { description: `\`*\` if the ${noun} must not exist` })),
  });
}

/**
 * Checks If-Match and If-None-Match (RFC 9110). An entity tag holds facts, as in `"id=UfEFmR76&partitions=3"`. It matches if all of them
 * still hold, so the client decides which changes matter.
 * @returns the facts that were checked; undefined for a request without these headers
 * @throws HttpProblem 412
 */
export async function checkPreconditions<Input extends { readonly headers: Readonly<Record<string, unknown>> }>(
  { noun, changed, read }: Target<Input>,
  input: Input,
  context: RouteContext,
): Promise<Facts | undefined> {
  const { 'if-match': ifMatch, 'if-none-match': ifNoneMatch } = input.headers as Partial<Record<string, string>>;
  if (ifMatch === undefined && ifNoneMatch === undefined) return undefined;
  const facts = await read(input, context);
  const refusal = (reason: string) => new HttpProblem(412, 'TARGET_CHANGED', `The ${noun} ${reason}. This request has changed nothing.`);
  if (facts === undefined) {
    if (ifMatch !== undefined) throw refusal(changed ?? 'no longer exists');
    return undefined;
  }
  const compare = (header: string) => (header === '*' ? [undefined] : header.split(/(?<="),\s*/).map((tag) => findDifference(tag, facts)));
  if (ifNoneMatch !== undefined && compare(ifNoneMatch).includes(undefined)) throw refusal('already exists');
  const differences = compare(ifMatch ?? '*');
  if (!differences.includes(undefined)) throw refusal(changed ?? differences[0]!);
  return facts;
}

/** Says how the facts differ from an entity tag. Undefined if they match. */
function findDifference(tag: string, facts: Facts): string | undefined {
  const expected = [...new URLSearchParams(/^"(.*)"$/.exec(tag)?.[1])];
  if (expected.length === 0 || expected.some(([name]) => !Object.hasOwn(facts, name)))
    return `does not have the facts in ${quote(tag)}. Use a tag in quotes, with ${Object.keys(facts).join(' or ')}`;
  const [name, value] = expected.find(([each, given]) => formatFact(given) !== formatFact(facts[each]!)) ?? [];
  if (name === undefined) return undefined;
  if (name === 'id') return 'was deleted and created again in the meantime';
  const [before, now] = [value!, formatFact(facts[name]!)].map((each) => each || 'none');
  return `has changed in the meantime (${name}${before![0] === '#' || now![0] === '#' ? '' : `: ${quote(before!)}, now ${quote(now!)}`})`;
}
