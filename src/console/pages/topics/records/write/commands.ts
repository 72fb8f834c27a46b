import { decodeText, toBase64 } from '../../../../decode/bytes.ts';
import type { ShownRecord } from '../shown-record.ts';
import { losslessFormatOf, recordJson } from './record-json.ts';

export type CommandTool = 'curl' | 'kcat' | 'kafkajs' | 'kafka-lite-cluster';

/** Where a command connects to. */
export interface CommandTarget {
  /** Address of the HTTP API, such as `http://localhost:8080`. */
  readonly url: string;
  /** Addresses of brokers for Kafka clients, separated by commas. */
  readonly bootstrap: string;
}

/** Maximum length of a command-line argument. Some systems limit an argument to 128 KiB. `printf` is part of the shell and has no limit. */
const maxArgumentLength = 100_000;

/**
 * Creates a command that writes records with the same keys, values and headers. It works when it is pasted into bash, zsh or fish; the one
 * for kafkajs is a program.
 * @throws Error if the tool cannot write such a record
 */
export function createCommand(tool: CommandTool, records: readonly ShownRecord[], target: CommandTarget): string {
  const [first] = records;
  const { topic } = first!;
  if (tool === 'kafkajs') return kafkajsProgram(topic, records, target);
  if (tool === 'kcat') return records.map((record) => kcatCommand(record, target)).join('\n');
  const lines = records.map(toShellJson);
  if (tool === 'kafka-lite-cluster')
    return `printf '%s\\n' ${lines.map((line) => `'${line}'`).join(' ')} | kafka-lite-cluster produce ${topic} --input=ndjson --bootstrap-server=${target.bootstrap}`;
  const body = records.length === 1 ? lines[0]! : `[${lines.join(',')}]`;
  const request = `curl '${target.url}/v1/topics/${encodeURIComponent(topic)}/records' -H 'content-type: application/json'`;
  return body.length <= maxArgumentLength ? `${request} -d '${body}'` : `printf '%s' '${body}' | ${request} --data-binary @-`;
}

/** Characters that a shell, or the terminal into which the command is pasted, would interpret between single quotes. */
const unsafe = /['\\\p{Cc}\u2028\u2029]/u;

/** Formats a record as JSON that can stand between single quotes. */
function toShellJson({ key, value, headers }: ShownRecord): string {
  const embedded = recordJson.valueAsJson(value, losslessFormatOf(value));
  // An embedded value is written as it is, so it cannot contain escapes.
  const fields = [`"value":${unsafe.test(embedded) ? recordJson.bytesAsJson(value) : embedded}`];
  if (key !== null) fields.unshift(`"key":${recordJson.bytesAsJson(key)}`);
  if (headers.length > 0)
    fields.push(`"headers":[${headers.map(([name, content]) => `[${JSON.stringify(name)},${recordJson.bytesAsJson(content)}]`)}]`);
  // In JSON, these characters occur only in strings. An escaped backslash would become a single one in fish.
  return `{${fields}}`.replaceAll(
    /\\\\|['\u007f-\u009f\u2028\u2029]/g,
    (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

function kcatCommand({ topic, key, value, headers }: ShownRecord, { bootstrap }: CommandTarget): string {
  const isEmpty = (bytes: Uint8Array | null) => bytes === null || bytes.length === 0;
  // kcat has one option that makes all empty keys and values null.
  if (isEmpty(key) && isEmpty(value) && key !== value)
    throw new Error('kcat cannot write a record that has both an empty and a null key or value. Use another tool.');
  const [keyEnd, recordEnd] = chooseSeparators([key, value]);
  const hasKey = key !== null || isEmpty(value);
  const input = [...(hasKey ? [toPrintfText(key), keyEnd] : []), toPrintfText(value)].join('');
  const options = [
    ...(hasKey ? [`-K '${keyEnd}'`] : []),
    ...(value === null || (hasKey && key === null) ? ['-Z'] : []),
    ...(recordEnd === undefined ? [] : [`-D '${recordEnd}'`]),
    ...headers.map(([name, content]) => `-H ${toShellWord(toHeaderArgument(name, content))}`),
  ];
  return `printf '${input.replace(/^-/, '\\055')}' | kcat -P -b ${bootstrap} -t ${[topic, ...options].join(' ')}`;
}

/** Chooses texts that occur neither in the key nor in the value: one after the key, and one after the record if a line break cannot end it. */
function chooseSeparators(parts: readonly (Uint8Array | null)[]): [keyEnd: string, recordEnd: string | undefined] {
  // Latin-1 has a character for each byte.
  const text = parts.map((part) => (part === null ? '' : new TextDecoder('latin1').decode(part))).join('\n\n');
  const isFree = (separator: string) => !text.includes(separator);
  const numbered = Array.from({ length: 1_000 }, (_, index) => `<${index}>`);
  const free = [':', '|', ...numbered].filter(isFree);
  const hasLineBreak = parts.some((part) => part?.includes(10));
  return [free[0]!, hasLineBreak ? free.at(-1) : undefined];
}

function toHeaderArgument(name: string, content: Uint8Array | null): string | Uint8Array {
  if (name === '' || name.includes('=')) throw new Error(`kcat cannot write a header with the name "${name}". Use another tool.`);
  if (content?.includes(0)) throw new Error(`kcat cannot write the header ${name}, because it contains a zero byte. Use another tool.`);
  if (content === null) return name;
  const prefix = new TextEncoder().encode(`${name}=`);
  const argument = new Uint8Array(prefix.length + content.length);
  argument.set(prefix);
  argument.set(content, prefix.length);
  return argument;
}

/** Quotes an argument. Escapes need the quotes of bash, zsh and ksh. */
function toShellWord(argument: string | Uint8Array): string {
  const bytes = typeof argument === 'string' ? new TextEncoder().encode(argument) : argument;
  const text = decodeText(bytes);
  return text !== undefined && !unsafe.test(text) ? `'${text}'` : `$'${toPrintfText(bytes).replaceAll('%%', '%')}'`;
}

/** Formats bytes for `printf`, which prints them unchanged. Characters that need quotes in a shell become octal numbers. */
function toPrintfText(bytes: Uint8Array | null): string {
  if (bytes === null) return '';
  const octal = (byte: number) => `\\${byte.toString(8).padStart(3, '0')}`;
  const text = decodeText(bytes);
  if (text === undefined)
    return Array.from(bytes, (byte) => {
      const character = String.fromCharCode(byte);
      if (character === '%') return '%%';
      return byte >= 0x80 || unsafe.test(character) ? octal(byte) : character;
    }).join('');
  return text.replaceAll(/[%'\\\p{Cc}\u2028\u2029]/gu, (character) =>
    character === '%' ? '%%' : Array.from(new TextEncoder().encode(character), octal).join(''),
  );
}

function kafkajsProgram(topic: string, records: readonly ShownRecord[], { bootstrap }: CommandTarget): string {
  const messages = records.map(({ key, value, headers }) => {
    const fields = [`value: ${toScript(value)}`];
    if (key !== null) fields.unshift(`key: ${toScript(key)}`);
    if (headers.length > 0) fields.push(`headers: { ${headersToScript(headers)} }`);
    return `    { ${fields.join(', ')} },`;
  });
  return `const { Kafka } = await import('kafkajs');
const kafka = new Kafka({ brokers: ${JSON.stringify(bootstrap.split(','))} });
const producer = kafka.producer();
await producer.connect();
await producer.send({
  topic: ${JSON.stringify(topic)},
  messages: [
${messages.join('\n')}
  ],
});
await producer.disconnect();`;
}

function headersToScript(headers: ShownRecord['headers']): string {
  const [empty] = headers.find(([, value]) => value === null) ?? [];
  if (empty !== undefined) throw new Error(`kafkajs cannot write the header ${empty}, because its value is null. Use another tool.`);
  const byName = Object.entries(Object.groupBy(headers, ([name]) => `${name}`));
  return byName
    .map(([name, values]) => {
      const scripts = values!.map(([, value]) => toScript(value));
      return `${JSON.stringify(name)}: ${scripts.length === 1 ? scripts[0] : `[${scripts.join(', ')}]`}`;
    })
    .join(', ');
}

function toScript(bytes: Uint8Array | null): string {
  if (bytes === null) return 'null';
  const text = decodeText(bytes);
  return text === undefined ? `Buffer.from('${toBase64(bytes)}', 'base64')` : JSON.stringify(text);
}
