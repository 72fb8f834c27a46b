import { AssertionError } from 'node:assert/strict';
import { SharingRunner } from '#client/thread/payload-runner.ts';
import { type MetadataImage, readSchemaValidation, type SchemaValidation } from '#metadata';
import { type Clock, type Logger, LogLimiter } from '#platform';
import {
  type DecompressionAccount,
  InvalidRecordsError,
  KafkaError,
  type MemoryLease,
  maxListedRecords,
  type RecordBatch,
  type RecordError,
  withMemory,
} from '#protocol';
import type { Partition } from '#replication';
import type { SchemaCodecs } from '#schemas';
import { RegistryError, validationPostponedError, withoutContent } from '#schemas/model/errors.ts';
import { contextOfSetting, topicContextConfig } from '#schemas/model/subjects.ts';
import { BoundedMap, type Task, wait } from '#util';
import { maxSchemasPerBatch, RecordChecker } from './record-checker.ts';
import { SchemaIdScan } from './schema-id-scan.ts';
import { SchemaLookups } from './schema-lookups.ts';

/** How long a request may wait for the registry. Later requests of its connection wait too. */
const maxLookupMs = 5000;
/** Maximum time that a request may spend on checking payloads. After this time, the producer's request.timeout.ms has expired. */
const maxValidationMs = 30_000;
/** Maximum number of unknown schema ids per batch. When it is reached, the remaining ids of the batch are not looked up. */
const maxUnknownIds = 3;
/** Memory for the decoded headers of one record, in addition to max.message.bytes. */
const extraHeaderBytes = 2 * 1024 * 1024;
/**
 * Maximum time to wait for a producer to resend a postponed batch. Meanwhile, its later batches are rejected. A batch is postponed if it
 * gets a retriable error because the registry is unavailable.
 */
const postponedBatchExpiryMs = 60_000;

export interface SchemaValidatorOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly image: () => MetadataImage;
  readonly decompression: DecompressionAccount;
  /** Called when a batch first needs a schema. */
  readonly codecs: () => Promise<SchemaCodecs>;
}

/** The validation of one batch. */
export interface SchemaCheck {
  readonly partition: Partition;
  readonly validation: SchemaValidation;
  /**
   * The scan to pass to the `BatchValidator`. Undefined if the topic validates payloads, because payload validation needs a second pass
   * anyway.
   */
  readonly scan: SchemaIdScan | undefined;
}

/** The Produce request that contains a batch. */
export interface SchemaCheckSource {
  /** Monotonic time at which the request started its first schema validation. */
  readonly validationStartedAt: number;
  readonly clientId: string | null;
  /** The user who sent the request. The thread that checks records serves users round-robin. */
  readonly user: string;
}

interface Findings {
  /** The first invalid records. */
  readonly errors: RecordError[];
  count: number;
}

/** Validates the schema ids and payloads of produced records, for topics that have validation enabled. */
export class SchemaValidator {
  readonly #options: SchemaValidatorOptions;
  readonly #lookups: SchemaLookups;
  readonly #validations = new WeakMap<ReadonlyMap<string, string>, SchemaValidation | null>();
  readonly #logLimiter: LogLimiter;
  /** For each idempotent producer and partition, the first batch that must be resent because its validation was postponed. */
  readonly #postponed = new BoundedMap<string, { readonly sequence: number; readonly until: number }>(10_000);

  constructor(options: SchemaValidatorOptions) {
    this.#options = options;
    this.#logLimiter = new LogLimiter(options.clock);
    this.#lookups = new SchemaLookups(options.clock, options.codecs);
  }

  /** Starts the schema validation of a batch. Returns undefined if validation is disabled for the topic. */
  start(partition: Partition): SchemaCheck | undefined {
    const configs = this.#options.image().configs.of('topic', partition.topic);
    let validation = this.#validations.get(configs);
    if (validation === undefined) this.#validations.set(configs, (validation = readSchemaValidation(configs) ?? null));
    if (validation === null) return undefined;
    const checksPayload = validation.key?.checksPayload || validation.value?.checksPayload;
    return { partition, validation, scan: checksPayload ? undefined : new SchemaIdScan(validation) };
  }

  /**
   * Validates a batch that the `BatchValidator` has accepted. With `schema.validation.action=log`, every batch passes.
   * @throws InvalidRecordsError; KafkaError MESSAGE_TOO_LARGE; {@link validationPostponedError} if the registry is unavailable
   */
  *finish(check: SchemaCheck, batch: RecordBatch, source: SchemaCheckSource): Task<void> {
    const { partition, validation } = check;
    const rejects = validation.action === 'reject';
    // Skip the validation of a duplicate. The retry of an already appended batch must succeed, even if its schema was deleted since.
    if (partition.log.producers.duplicateOf(batch) !== undefined) return;
    if (rejects) this.#checkOrder(partition, batch);
    let findings: Findings | undefined;
    try {
      findings = yield* this.#findInvalidRecords(check, batch, source);
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      partition.traffic.schemaUncheckedBatches++;
      this.#warn(partition, { error: (error as Error).message }, 'could not validate the schemas of a record batch');
      if (!rejects) return;
      const isBusy = error instanceof KafkaError && error.errorName === 'THROTTLING_QUOTA_EXCEEDED';
      if (!(isBusy || error instanceof RegistryError)) throw error;
      this.#postpone(partition, batch);
      throw validationPostponedError(error.message);
    }
    if (findings === undefined) return;
    partition.traffic.schemaInvalidRecords += findings.count;
    if (rejects) throw new InvalidRecordsError('INVALID_RECORD', findings.errors);
    const fields = { clientId: source.clientId, records: findings.count, reason: withoutContent(findings.errors[0]!.message) };
    this.#warn(partition, fields, 'accepted records that fail schema validation, because schema.validation.action is log');
  }

  /**
   * Checks all records, looks up the missing schemas, and repeats until no schema is missing. Holds no memory while it waits for a lookup.
   */
  *#findInvalidRecords(check: SchemaCheck, batch: RecordBatch, source: SchemaCheckSource): Task<Findings | undefined> {
    const { partition, validation, scan } = check;
    const { clock, image } = this.#options;
    const { topic } = partition;
    const context = contextOfSetting(image().configs.of('topic', topic).get(topicContextConfig));
    const time = { threadMs: 0, waitedMs: 0 };
    const payloads = new SharingRunner(clock, source.user, (busyMs) => void (time.threadMs += busyMs));
    const checkers: RecordChecker[] = [];
    for (const part of ['key', 'value'] as const) {
      if (validation[part] === undefined) continue;
      const checker = new RecordChecker({ topic, context, lookups: this.#lookups, payloads }, part, validation[part]);
      const scanned = scan?.[part];
      if (!(scanned?.isComplete && scanned.ids.every((id) => checker.isKnownId(id)))) checkers.push(checker);
    }
    if (checkers.length === 0) return undefined;
    for (let unknownIds = 0; ;) {
      const findings = yield* withMemory(this.#options.decompression, (memory) =>
        this.#checkRecords(check, batch, checkers, memory, source, time),
      );
      if (unknownIds >= maxUnknownIds || checkers.every(({ questions }) => questions.size === 0)) {
        if (findings.count > 0) return findings;
        if (!checkers.some((checker) => checker.hasTooManySchemas)) return undefined;
        throw new KafkaError('MESSAGE_TOO_LARGE', `the batch has more than ${maxSchemasPerBatch} different schemas; send smaller batches`);
      }
      try {
        unknownIds += yield* this.#lookUp(checkers, validation, source.validationStartedAt + maxLookupMs);
      } catch (error) {
        // Ignore the registry error if invalid records were already found, because the batch is rejected in any case.
        if (findings.count > 0 && error instanceof RegistryError) return findings;
        throw error;
      }
    }
  }

  *#checkRecords(
    { partition, validation }: SchemaCheck,
    batch: RecordBatch,
    checkers: readonly RecordChecker[],
    memory: MemoryLease,
    { validationStartedAt }: SchemaCheckSource,
    time: { readonly threadMs: number; waitedMs: number },
  ): Task<Findings> {
    const { clock } = this.#options;
    const findings: Findings = { errors: [], count: 0 };
    const maxErrors = validation.action === 'reject' ? maxListedRecords : Number.POSITIVE_INFINITY;
    const reader = batch.read(memory, Number.POSITIVE_INFINITY, partition.log.config.maxMessageBytes + extraHeaderBytes);
    while (findings.count < maxErrors && (yield* reader.next())) {
      if (clock.monotonic() > validationStartedAt + maxValidationMs) {
        // Fail with a retriable error if the validation timed out mainly because the batch was queued behind other requests.
        if (time.waitedMs - time.threadMs > maxValidationMs / 2) throw new RegistryError('OPERATION_TIMEOUT', 'The broker is too busy.');
        throw new KafkaError('MESSAGE_TOO_LARGE', `schema validation took more than ${maxValidationMs / 1000} s; send smaller batches`);
      }
      const record = yield* reader.decode();
      for (const checker of checkers) {
        let message = checker.check(record);
        if (message instanceof Promise) {
          const startedAt = clock.monotonic();
          message = yield* wait(message);
          time.waitedMs += clock.monotonic() - startedAt;
        }
        if (message === undefined) continue;
        if (findings.count++ < maxListedRecords) findings.errors.push({ batchIndex: reader.count - 1, message });
        break;
      }
    }
    return findings;
  }

  /** Looks up the schemas that the checkers need. Returns the number of ids that the registry does not have. */
  *#lookUp(checkers: readonly RecordChecker[], { action }: SchemaValidation, until: number): Task<number> {
    let unknownIds = 0;
    for (const { questions, answers } of checkers)
      for (const [id, question] of questions) {
        const answer = yield* wait(action === 'log' ? this.#lookups.findQuickly(question, until) : this.#lookups.find(question, until));
        questions.delete(id);
        answers.set(id, answer);
        if (answer.codec === undefined && ++unknownIds === maxUnknownIds) return unknownIds;
      }
    return unknownIds;
  }

  /**
   * Keeps the batches of a producer in order. If the validation of a batch was postponed, rejects later batches until the producer has
   * resent that batch. The log cannot ensure this order, because it accepts any sequence number from a new producer.
   */
  #checkOrder(partition: Partition, batch: RecordBatch): void {
    if (this.#postponed.size === 0) return;
    const key = producerKey(partition, batch);
    const first = this.#postponed.get(key);
    if (first !== undefined && batch.baseSequence > first.sequence && this.#options.clock.monotonic() < first.until)
      throw validationPostponedError('An earlier batch of this producer must be sent again first.');
    this.#postponed.delete(key);
  }

  #postpone(partition: Partition, batch: RecordBatch): void {
    const until = this.#options.clock.monotonic() + postponedBatchExpiryMs;
    if (batch.producerId >= 0n) this.#postponed.set(producerKey(partition, batch), { sequence: batch.baseSequence, until });
  }

  #warn({ topic, index }: Partition, fields: object, message: string): void {
    if (this.#logLimiter.admit(`${topic} ${message}`)) this.#options.log.warn({ topic, partition: index, ...fields }, message);
  }
}

function producerKey({ name }: Partition, { producerId, producerEpoch }: RecordBatch): string {
  return `${name} ${producerId} ${producerEpoch}`;
}
