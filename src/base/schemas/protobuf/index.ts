/** Protobuf schemas, as .proto text or as a FileDescriptorProto in base64. */
import type { Steps } from '#util';
import { didYouMean, parsePayloadJson, quote } from '../json-text/index.ts';
import type { ComparisonOptions, Incompatibility, ParsedSchema, SchemaParser } from '../model/format.ts';
import { compareFiles } from './compatibility.ts';
import { Message, type ProtoFile } from './definitions.ts';
import { writeDescriptor } from './descriptor/write.ts';
import { type LoadedFile, loadFile } from './link/load.ts';
import type { Symbols } from './link/symbols.ts';
import { createExample } from './payload/example.ts';
import { messageFromJson } from './payload/from-json.ts';
import { isRecordType, readMessagePath, writeMessagePath } from './payload/message-path.ts';
import { writeMessage } from './payload/message-value.ts';
import { messageToJson, readValidMessage } from './payload/to-json.ts';
import { validateMessage } from './payload/validate.ts';
import { Mismatch, Reader, toPayloadError, Work, workForMessage } from './payload/wire.ts';
import { printText } from './text/print.ts';

export const parseProtobuf: SchemaParser = function* (text, options) {
  return new ProtobufSchema(yield* loadFile(text, !options?.isRegistered));
};

class ProtobufSchema implements ParsedSchema {
  readonly type = 'PROTOBUF';
  readonly recordNames: readonly string[];
  readonly #file: ProtoFile;
  readonly #symbols: Symbols;

  constructor({ file, symbols }: LoadedFile) {
    this.#file = file;
    this.#symbols = symbols;
    this.recordNames = file.allMessages.filter(isRecordType).map(({ fullName }) => fullName);
  }

  canonicalText(normalize: boolean): Steps<string> {
    return printText(this.#file, normalize);
  }

  *serializedText(name: string): Steps<string> {
    return (yield* writeDescriptor(this.#file, name)).toString('base64');
  }

  findIncompatibilities(writer: ParsedSchema, { readerIsNew }: ComparisonOptions): Steps<Incompatibility[]> {
    return compareFiles(this.#file, (writer as ProtobufSchema).#file, readerIsNew);
  }

  recordNameOf(payload: Buffer): string {
    return withPayloadError(() => readMessagePath(new Reader(payload), this.#file).fullName);
  }

  validate(bytes: Buffer, start: number, end: number): void {
    const reader = new Reader(bytes, workForMessage(end - start), start, end);
    withPayloadError(() => validateMessage(reader, readMessagePath(reader, this.#file), this.#symbols));
  }

  decode(payload: Buffer, recordName?: string): string {
    const reader = new Reader(payload);
    return withPayloadError(() => {
      const type = recordName === undefined ? readMessagePath(reader, this.#file) : this.#findMessage(recordName);
      const value = readValidMessage(reader, type, this.#symbols);
      return messageToJson(value, this.#symbols, reader.work);
    });
  }

  encode(json: string, recordName?: string): Buffer {
    const payload = withPayloadError(() => {
      const type = this.#findMessage(recordName);
      return writeMessage(
        messageFromJson(parsePayloadJson(json), type, this.#symbols, workForMessage(json.length)),
        writeMessagePath(type),
      ).finish();
    });
    // Validate the encoded payload, to find missing required fields and numbers that a closed enum does not define.
    this.validate(payload, 0, payload.length);
    return payload;
  }

  example(recordName?: string): string {
    return withPayloadError(() => messageToJson(createExample(this.#findMessage(recordName)), this.#symbols, new Work()));
  }

  #findMessage(name = this.recordNames[0]): Message {
    if (name === undefined) throw new Mismatch('the schema has no message');
    const found = this.#symbols.find(name);
    if (found instanceof Message && found.file === this.#file && isRecordType(found)) return found;
    throw new Mismatch(`the schema has no message ${quote(name)}${didYouMean(name, this.recordNames)}`);
  }
}

function withPayloadError<Result>(run: () => Result): Result {
  try {
    return run();
  } catch (exception) {
    throw toPayloadError(exception);
  }
}
