import { recordJson } from '#client';
import { UsageError } from '../cli-error.ts';
import type { ByteSink } from './byte-sink.ts';
import { parseFormat, type RecordWriter } from './format.ts';

export const outputFormats = ['text', 'json', 'ndjson', 'raw'] as const;
export type OutputFormat = (typeof outputFormats)[number];

/**
 * Writes records in an output format. `begin` and `end` write the text before and after all records, such as the brackets of a JSON array.
 */
export interface RecordOutput {
  readonly write: RecordWriter;
  begin(sink: ByteSink): void;
  end(sink: ByteSink): void;
}

const lineEnd = Buffer.from('\n');
const noop = () => {};

/** @throws UsageError */
export function createOutput(topic: string, flags: { output: OutputFormat; format: string | undefined; nullText: string }): RecordOutput {
  if (flags.format !== undefined) return { write: parseFormat(flags.format, topic, flags.nullText), begin: noop, end: noop };
  const name = JSON.stringify(topic);
  switch (flags.output) {
    case 'raw':
      return { write: (sink, _, { value }) => value !== null && sink.bytes(value), begin: noop, end: noop };
    case 'text':
      return {
        write: (sink, _, { value }) => {
          if (value === null) sink.text(flags.nullText);
          else sink.bytes(value);
          sink.bytes(lineEnd);
        },
        begin: noop,
        end: noop,
      };
    case 'ndjson':
      return {
        write: (sink, partition, record) => sink.text(`${recordJson.recordAsJson(name, partition, record, 'text')}\n`),
        begin: noop,
        end: noop,
      };
    case 'json': {
      let isFirst = true;
      return {
        write: (sink, partition, record) => {
          sink.text(`${isFirst ? '\n' : ',\n'}${recordJson.recordAsJson(name, partition, record, 'text')}`);
          isFirst = false;
        },
        begin: (sink) => sink.text('['),
        end: (sink) => sink.text('\n]\n'),
      };
    }
  }
}

/** @throws UsageError */
export function parseOutput(flag: string, text: string): OutputFormat {
  const output = outputFormats.find((known) => known === text);
  if (output === undefined) throw new UsageError(flag, text, 'unknown output format', `Use one of ${outputFormats.join(', ')}`);
  return output;
}
