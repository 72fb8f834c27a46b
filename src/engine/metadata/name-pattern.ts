import { KafkaError } from '#protocol';
import { compileClientRe2, expandedSizeOf, lastAlternationOf } from '#util';

/** Maximum length of a regular expression that is compiled in one step. */
const maxPatternLength = 1024;
/**
 * Maximum total length of a regular expression that is split into parts. V8 hashes strings of more than 16,383 characters only by their
 * length, so longer expressions would cause hash collisions.
 */
const maxSplitLength = 16_000;
/**
 * Maximum size of a regular expression after its repetitions are expanded: `(ab){100}` has the size 200. The time to match a name is
 * proportional to this size and to the length of the name.
 */
const maxExpandedSize = 2000;

/**
 * Compiles an RE2 regular expression for topic names or transactional ids. The expression must match the whole name. Matching takes linear
 * time.
 * @throws KafkaError INVALID_REGULAR_EXPRESSION
 */
export function compileNamePattern(regularExpression: string): (name: string) => boolean {
  if (regularExpression.length > maxPatternLength)
    throw new KafkaError(
      'INVALID_REGULAR_EXPRESSION',
      `the regular expression has ${regularExpression.length} characters, the maximum is ${maxPatternLength}; shorten it with wildcards`,
    );
  if (expandedSizeOf(regularExpression) > maxExpandedSize)
    throw new KafkaError(
      'INVALID_REGULAR_EXPRESSION',
      `the regular expression ${regularExpression} has too many repetitions; use * or + instead of counts`,
    );
  try {
    const pattern = compileClientRe2(regularExpression);
    return (name) => pattern.matches(name);
  } catch (error) {
    throw new KafkaError('INVALID_REGULAR_EXPRESSION', `invalid regular expression ${regularExpression}: ${(error as Error).message}`, {
      cause: error,
    });
  }
}

/**
 * Splits a long list of alternatives into parts for {@link compileNamePattern}. A name matches the list if it matches any part. librdkafka
 * joins all patterns of a subscription into such a list.
 * @throws KafkaError INVALID_REGULAR_EXPRESSION
 */
export function* splitNamePattern(regularExpression: string): Generator<string> {
  let rest = regularExpression;
  while (rest.length > maxPatternLength) {
    const end = lastAlternationOf(rest.slice(0, maxPatternLength + 1));
    if (end < 0 || rest.length > maxSplitLength)
      throw new KafkaError(
        'INVALID_REGULAR_EXPRESSION',
        `the regular expression has ${regularExpression.length} characters, the maximum is ${maxPatternLength}, or ${maxSplitLength} in the form a|b|c; use wildcards, or subscribe to topics by name`,
      );
    yield rest.slice(0, end);
    rest = rest.slice(end + 1);
  }
  yield rest;
}
