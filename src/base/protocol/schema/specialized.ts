import type { Reader } from './reader.ts';
import type { Writer } from './writer.ts';

/**
 * Number of calls after which the decoder or encoder of a struct is replaced by specialized, generated code. Most messages are too rare to
 * reach this number.
 */
const usesBeforeSpecialization = 1_000;

type FieldDecoder<Source> = (source: Source) => unknown;
type FieldEncoder = (writer: Writer, value: never) => void;
type StructDecoder<Source> = (source: Source) => Record<string, unknown>;
type StructEncoder = (writer: Writer, value: Record<string, never>) => void;
type FieldConverter = (value: unknown) => unknown;
type StructConverter = (struct: Record<string, unknown>) => Record<string, unknown>;

/**
 * Creates a function that decodes the fields of a struct in order. After many calls, the function is replaced by generated code with
 * hard-coded field names. The generated code is faster, because V8 creates objects slowly if their field names are variables.
 */
export function decodeFields<Source = Reader>(names: readonly string[], decoders: readonly FieldDecoder<Source>[]): StructDecoder<Source> {
  const count = names.length;
  let uses = 0;
  let specialized: StructDecoder<Source> | undefined;
  return (reader) => {
    if (specialized !== undefined) return specialized(reader);
    if (++uses === usesBeforeSpecialization)
      specialized = generate(decoders, 'reader', `return { ${names.map((name, i) => `${name}: f${i}(reader)`).join(', ')} };`);
    const value: Record<string, unknown> = {};
    for (let i = 0; i < count; i++) value[names[i]!] = decoders[i]!(reader);
    return value;
  };
}

/**
 * Creates a function that encodes the fields of a struct in order. As in {@link decodeFields}, generated code replaces the function after
 * many calls.
 */
export function encodeFields(names: readonly string[], encoders: readonly FieldEncoder[]): StructEncoder {
  const count = names.length;
  let uses = 0;
  let specialized: StructEncoder | undefined;
  return (writer, value) => {
    if (specialized !== undefined) {
      specialized(writer, value);
      return;
    }
    if (++uses === usesBeforeSpecialization)
      specialized = generate(encoders, 'writer, value', names.map((name, i) => `f${i}(writer, value.${name});`).join(' '));
    for (let i = 0; i < count; i++) encoders[i]!(writer, value[names[i]!]!);
  };
}

/**
 * Creates a function that converts the fields of a struct to a new struct. As in {@link decodeFields}, generated code replaces the function
 * after many calls.
 */
export function convertFields(names: readonly string[], converters: readonly FieldConverter[]): StructConverter {
  let uses = 0;
  let specialized: StructConverter | undefined;
  return (struct) => {
    if (specialized !== undefined) return specialized(struct);
    if (++uses === usesBeforeSpecialization)
      specialized = generate(converters, 'struct', `return { ${names.map((name, i) => `${name}: f${i}(struct.${name})`).join(', ')} };`);
    const result: Record<string, unknown> = {};
    for (const [index, name] of names.entries()) result[name] = converters[index]!(struct[name]);
    return result;
  };
}

/**
 * Compiles a function from generated source code. In that code, f0, f1 and so on refer to the functions in `fields`. The code contains only
 * names from the message definitions, and nothing that a client has sent.
 * @returns undefined if Node runs with --disallow-code-generation-from-strings
 */
function generate<F>(fields: readonly unknown[], parameters: string, body: string): F | undefined {
  const functions = fields.map((_, i) => `f${i}`).join(', ');
  try {
    return new Function('fields', `const [${functions}] = fields; return (${parameters}) => { ${body} };`)(fields) as F;
  } catch (error) {
    if (error instanceof EvalError) return undefined;
    throw error;
  }
}
