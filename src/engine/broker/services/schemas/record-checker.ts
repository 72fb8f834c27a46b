import type { PayloadRunner } from '#client';
import type { PartValidation } from '#metadata';
import { asSentence, type LogRecord } from '#protocol';
import type { Codec } from '#schemas';
import { describeMismatch, PayloadError } from '#schemas/model/errors.ts';
import { defaultContext, qualifySubject, topicContextConfig } from '#schemas/model/subjects.ts';
import { findPayload, type RecordPart, type SchemaId } from '#schemas/model/wire.ts';
import { shortText } from '#util';
import type { Answer, Question, SchemaLookups } from './schema-lookups.ts';

/** Maximum number of different schemas for the keys or the values of one batch. */
export const maxSchemasPerBatch = 1000;
/** Maximum length of a text in an error message. A response can have 1000 messages, and names in a schema can be long. */
const maxTextLength = 300;

export interface CheckedTopic {
  readonly topic: string;
  readonly context: string;
  readonly lookups: SchemaLookups;
  readonly payloads: PayloadRunner;
}

/**
 * Checks the keys or the values of one batch against their schemas. The checker keeps every schema that it has used, so a second pass over
 * the batch needs no further lookup.
 */
export class RecordChecker {
  /** The schema ids that the caller must still look up. Records with these ids count as valid until the lookup is done. */
  readonly questions = new Map<SchemaId, Question>();
  readonly answers = new Map<SchemaId, Answer>();
  /** Whether records were not checked, because the batch has too many schemas. */
  hasTooManySchemas = false;
  readonly #topic: string;
  readonly #part: RecordPart;
  readonly #validation: PartValidation;
  readonly #lookups: SchemaLookups;
  readonly #topicSubject: string;
  readonly #context: string;
  readonly #payloads: PayloadRunner;

  constructor({ topic, context, lookups, payloads }: CheckedTopic, part: RecordPart, validation: PartValidation) {
    this.#topic = topic;
    this.#context = context;
    this.#payloads = payloads;
    this.#part = part;
    this.#validation = validation;
    this.#lookups = lookups;
    this.#topicSubject = qualifySubject(context, `${topic}-${part}`);
  }

  /**
   * Whether the cached schema with this id is registered under the expected subject. False if the schema is not cached, or if the subject
   * depends on the payload.
   */
  isKnownId(id: SchemaId): boolean {
    const codec = this.#lookups.cached(id, this.#context);
    const subject = codec && this.#subjectOf(codec, undefined);
    return subject !== undefined && codec!.subjects.has(subject);
  }

  /** Returns why a record is invalid, and how to fix it. Tombstones and null keys are valid. Returns a promise if the check is slow. */
  check(record: LogRecord): string | undefined | Promise<string | undefined> {
    const part = this.#part;
    if (record.value === null || record[part] === null) return undefined;
    const named = findPayload(part, record[part], record.headers);
    if (named === undefined)
      return `The ${part} has no schema id. Write it with the serializer of a schema registry client. HTTP and the command line encode JSON only if the subject ${this.#topicSubject} exists, or if you choose a schema.`;
    const { id, payload } = named;
    const answer = this.answers.get(id) ?? this.#findCached(id);
    if (answer === undefined) return undefined;
    const { codec, isConfirmed } = answer;
    if (codec === undefined)
      return `The ${part} has schema id ${id}, which the registry does not have${this.#context === defaultContext ? '' : ` in the context ${this.#context}`}. Check schema.registry.url of the producer and ${topicContextConfig} of the topic, or register the schema.`;
    try {
      const subject = this.#subjectOf(codec, payload);
      if (subject === undefined)
        return `The ${part} has no record name in schema id ${id}, but ${this.#validation.strategy} needs one. Use a named type, or a JSON schema with a title.`;
      if (!codec.subjects.has(subject)) return isConfirmed ? this.#explainSubject(codec, subject) : this.#ask(id, true);
      if (!this.#validation.checksPayload) return undefined;
      return this.#payloads.run(codec, { action: 'validate', payload })?.catch((error: unknown) => this.#explainMismatch(id, error));
    } catch (error) {
      return this.#explainMismatch(id, error);
    }
  }

  #explainMismatch(id: SchemaId, error: unknown): string {
    if (!(error instanceof PayloadError)) throw error;
    const field = error.field === '' ? '' : `field ${shortText(error.field, maxTextLength)}: `;
    const reason = asSentence(describeMismatch(this.#part, id, `${field}${shortText(error.reason, maxTextLength)}`));
    return `${reason} Correct the ${this.#part}, or use the id of its schema.`;
  }

  #findCached(id: SchemaId): Answer | undefined {
    if (this.questions.has(id)) return undefined;
    if (this.answers.size + this.questions.size >= maxSchemasPerBatch) {
      this.hasTooManySchemas = true;
      return undefined;
    }
    const codec = this.#lookups.cached(id, this.#context);
    if (codec === undefined) return this.#ask(id, false);
    const answer = { codec, isConfirmed: false };
    this.answers.set(id, answer);
    return answer;
  }

  #ask(id: SchemaId, needsConfirmation: boolean): undefined {
    this.answers.delete(id);
    this.questions.set(id, { id, context: this.#context, needsConfirmation });
  }

  /**
   * Returns the subject under which a record's schema must be registered. The payload is needed only if the schema has several record
   * types. @throws PayloadError
   */
  #subjectOf({ schema }: Codec, payload: Buffer | undefined): string | undefined {
    const { strategy } = this.#validation;
    if (strategy === 'TopicNameStrategy') return this.#topicSubject;
    const name = schema.recordNames.length > 1 ? payload && schema.recordNameOf(payload) : schema.recordNames[0];
    return name && qualifySubject(this.#context, strategy === 'RecordNameStrategy' ? name : `${this.#topic}-${name}`);
  }

  /** The message does not list the other subjects of the schema, because the producer may not be authorized to see them. */
  #explainSubject({ id, allSubjects }: Codec, subject: string): string {
    const start = `The ${this.#part} has schema id ${id}, which`;
    const shown = shortText(subject, maxTextLength);
    return allSubjects.has(subject)
      ? `${start} was deleted from subject ${shown}. Use a current version, or register the schema again.`
      : `${start} is not registered under subject ${shown}. Register it there, or change confluent.${this.#part}.subject.name.strategy.`;
  }
}
