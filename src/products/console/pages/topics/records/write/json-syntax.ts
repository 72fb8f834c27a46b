import { printParseErrorCode, visit } from 'jsonc-parser';
import { findJsonError } from '#text';

const explanations: Readonly<Partial<Record<ReturnType<typeof printParseErrorCode>, string>>> = {
  InvalidSymbol: 'text needs double quotes',
  InvalidNumberFormat: 'the number is not valid',
  PropertyNameExpected: 'expected a name in double quotes',
  ValueExpected: 'expected a value',
  ColonExpected: 'expected a colon',
  CommaExpected: 'expected a comma',
  CloseBraceExpected: 'expected }',
  CloseBracketExpected: 'expected ]',
  EndOfFileExpected: 'expected the end of the text',
  InvalidCommentToken: 'comments are not allowed',
  UnexpectedEndOfString: 'the closing quote is missing',
  UnexpectedEndOfNumber: 'the number is not complete',
  InvalidUnicode: '\\u needs four hexadecimal digits',
  InvalidEscapeCharacter: 'a backslash must be written as \\\\',
  InvalidCharacter: 'a tab or control character must be escaped',
};

export interface JsonSyntaxError {
  /** A sentence for the user, with the line and column. */
  readonly message: string;
  /** The position and length of the invalid part of the text. */
  readonly offset: number;
  readonly length: number;
}

/** Finds the first syntax error of a JSON text. `JSON.parse` decides whether there is one, but does not always tell its position. */
export function findSyntaxError(text: string): JsonSyntaxError | undefined {
  const reason = findJsonError(text);
  if (reason === undefined) return undefined;
  let first: JsonSyntaxError | undefined;
  const onError = (code: number, offset: number, length: number, line: number, column: number) => {
    const explanation = explanations[printParseErrorCode(code)] ?? reason;
    first ??= { message: `This is not JSON. Line ${line + 1}, column ${column + 1}: ${explanation}.`, offset, length };
  };
  try {
    visit(text, { onError }, { disallowComments: true });
  } catch {
    // The text is nested too deeply for this parser.
  }
  return first ?? { message: `This is not JSON: ${reason}`, offset: 0, length: 0 };
}
