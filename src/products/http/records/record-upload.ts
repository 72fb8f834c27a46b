import type { IncomingMessage } from 'node:http';
import type { KnownTopic } from '#client';
import { decodeLines, LineSplitter, type ParsedRecord, recordJson, type WriteSeries } from '#client';
import { ignoreError, type Timer } from '#platform';
import { type GivenParts, InvalidTextError, RecordJsonError } from '#text';
import type { Task } from '#util';
import { HttpProblem, toHttpProblem } from '../errors/problem.ts';
import { memoryUsedUpError } from '../request/body-memory.ts';
import { checkJsonLimits } from '../request/json-size.ts';
import { endStreamedBody, startStreamedBody } from '../request/streamed-bodies.ts';
import type { RouteContext } from '../route/context.ts';
import type { RequestEncoder } from './encode-records.ts';
import { RecordWrites, resultOfProblem } from './record-writes.ts';
import type { UploadResponse } from './upload-response.ts';
import { hasSeveralObjects, locateProblem } from './write-problems.ts';

/** Maximum size of the records of one upload that are queued for writing. Above this size, the server stops reading the request body. */
const maxWaitingBytes = 1024 * 1024;
/** An incomplete line up to this size is accepted even if the memory for HTTP is used up. */
const maxFreeLineBytes = 64 * 1024;
/** Maximum time between the first and the last byte of a line. */
const lineTimeoutMs = 60_000;
/** After an error, how long the server keeps reading and discarding the request body, so that the client can read the response. */
const discardMs = 5_000;
/** Copies of a record in memory while it is written: as bytes, as text and in a record batch. */
const copiesOfRecord = 3;
/** Approximate memory of a parsed record, and of each of its headers, without their bytes. */
const objectBytes = 256;

export interface RecordUploadOptions {
  readonly topic: KnownTopic;
  readonly encoder: RequestEncoder;
  readonly context: RouteContext;
}

/**
 * Writes the records of an endless NDJSON body, and sends a result for each as soon as it is acknowledged. Reads the body only as fast as
 * the records are written and the client reads the results. Stops at the first record that fails.
 */
export class RecordUpload {
  readonly #body: IncomingMessage;
  readonly #response: UploadResponse;
  readonly #options: RecordUploadOptions;
  readonly #lines = new LineSplitter();
  readonly #series = new Map<number, WriteSeries>();
  /** Resolves when the results of all previous records have been sent. */
  #results: Promise<void> = Promise.resolve();
  /** Resolves when the latest event of the request body stream has been handled. Undefined if no event is pending. */
  #scheduled: Promise<void> | undefined;
  #waitingBytes = 0;
  /** Number of the next line, starting at 1. */
  #lineNumber = 1;
  #recordCount = 0;
  /** Size of the incomplete line, as counted in the memory budget. */
  #restBytes = 0;
  /** Number of active pauses. The request body is read only while this is 0. */
  #pauses = 0;
  #isWaitingForWrites = false;
  #hasStopped = false;
  #lineTimer: Timer | undefined;

  constructor(body: IncomingMessage, response: UploadResponse, options: RecordUploadOptions) {
    this.#body = body;
    this.#response = response;
    this.#options = options;
  }

  /** Resolves when the response has ended. @throws HttpProblem if no record was written because of an error */
  async run(): Promise<void> {
    const { closing } = this.#options.context;
    const { socket } = this.#body;
    const close = () =>
      this.#fail(new HttpProblem(503, 'BROKER_NOT_AVAILABLE', 'The server is stopping. Send the records without a result to another one.'));
    startStreamedBody(socket);
    closing.addEventListener('abort', close, { once: true });
    try {
      await new Promise<void>((resolve) => {
        this.#onStopped = resolve;
        this.#body.on('data', (chunk: Buffer) => this.#schedule(() => this.#receive(chunk)));
        this.#body.on('end', () => this.#schedule(() => this.#receiveEnd()));
        this.#body.on('close', () => this.#schedule(() => this.#stop()));
        // The client may have disconnected while the request was waiting for its topic or for earlier requests.
        if (this.#body.destroyed) this.#stop();
        else if (closing.aborted) close();
      });
      await this.#results;
    } catch (error) {
      this.#response.destroy(error as Error);
    } finally {
      closing.removeEventListener('abort', close);
      endStreamedBody(socket);
      this.#countRest(0);
    }
    if (!this.#body.complete) this.#discardRest();
    this.#response.end();
  }

  #onStopped: () => void = () => {};

  /** Handles an event of the body when the scheduler allows it. Keeps the order of events. */
  #schedule(handle: () => Task<void> | void): void {
    const { scheduler } = this.#options.context.clock;
    const run = () => {
      const task = handle();
      return task && scheduler.run(task);
    };
    const waiting = this.#scheduled ?? scheduler.pause();
    const running = waiting === undefined ? run() : waiting.then(run);
    if (running === undefined) return;
    this.#pause();
    const scheduled = running.then(() => {
      if (this.#scheduled === scheduled) this.#scheduled = undefined;
      this.#resume();
    });
    this.#scheduled = scheduled;
  }

  *#receive(chunk: Buffer): Task<void> {
    if (this.#hasStopped) return;
    const { quota, body } = this.#options.context;
    const maxLineBytes = body.maxBytes;
    quota.countRequest(chunk.length);
    const lines = this.#split(() => this.#lines.wholeLines(chunk));
    if (this.#hasStopped) return;
    this.#watchLine(lines !== undefined);
    if (lines !== undefined) yield* this.#write(lines);
    const { restBytes } = this.#lines;
    if (restBytes > maxLineBytes) this.#fail(lineTooLargeError(this.#lineNumber, maxLineBytes));
    // Fail instead of waiting for memory, to avoid a deadlock. If incomplete lines fill the memory, only reading more data can complete
    // them.
    else if (restBytes > maxFreeLineBytes && this.#options.context.memory.isFull) this.#fail(memoryUsedUpError('Retry later.'));
    if (!this.#hasStopped) this.#countRest(restBytes);
    this.#pauseWhileThrottled();
  }

  #split(split: () => Buffer | undefined): Buffer | undefined {
    try {
      return split();
    } catch (error) {
      return void this.#fail(this.#problemOfLine(error));
    }
  }

  #problemOfLine(error: unknown): HttpProblem {
    const cause = error instanceof InvalidTextError ? new RecordJsonError(error.problem) : (error as Error);
    return toHttpProblem(locateProblem(cause, `Line ${this.#lineNumber}`), this.#options.context.log);
  }

  #countRest(bytes: number): void {
    const { memory } = this.#options.context;
    if (bytes > this.#restBytes) memory.add(bytes - this.#restBytes);
    else memory.release(this.#restBytes - bytes);
    this.#restBytes = bytes;
  }

  *#receiveEnd(): Task<void> {
    const last = this.#split(() => this.#lines.rest());
    if (last !== undefined && !this.#hasStopped) yield* this.#write(last);
    this.#stop();
  }

  /** Writes the records in these complete lines. Sends their results after the results of earlier lines. */
  *#write(lines: Buffer): Task<void> {
    const { topic, encoder, context } = this.#options;
    const { caller, memory, producer } = context;
    const writes = new RecordWrites({ caller, topic, producer, series: this.#series, isPaced: true, firstIndex: this.#recordCount });
    const { problem, parsedBytes } = yield* context.quota.measureSteps(this.#addLines(lines, writes));
    const encodedBytes = encoder.takeMemory();
    // Write nothing if the upload ended while it waited for a schema, because the client would get no result for these records.
    if (this.#hasStopped) return;
    const bytes = lines.length * copiesOfRecord + parsedBytes + encodedBytes;
    memory.add(bytes);
    this.#waitingBytes += lines.length;
    const written = writes.send();
    written.catch(ignoreError); // reported below, after the results of earlier lines
    this.#results = this.#sendResults(this.#results, written, writes).finally(() => {
      memory.release(bytes);
      this.#waitingBytes -= lines.length;
      if (!this.#isWaitingForWrites || this.#mustWaitForWrites) return;
      this.#isWaitingForWrites = false;
      this.#resume();
    });
    this.#results.catch(() => this.#stop());
    if (problem !== undefined) this.#fail(problem);
    else if (!this.#isWaitingForWrites && this.#mustWaitForWrites) {
      this.#isWaitingForWrites = true;
      this.#pause();
    }
  }

  async #sendResults(earlier: Promise<void>, written: Promise<void>, writes: RecordWrites): Promise<void> {
    await earlier;
    await written;
    const { problem, count, failedCount } = writes;
    if (count > 0) await this.#response.send(writes.results(), failedCount === count ? problem : undefined);
    if (problem !== undefined) this.#stop();
  }

  /**
   * Parses these lines and adds their records to `writes`. Stops at the first invalid line. Returns the memory of the added records, and
   * the error of the invalid line, if any.
   */
  *#addLines(lines: Buffer, writes: RecordWrites): Task<{ parsedBytes: number; problem?: HttpProblem }> {
    const { encoder } = this.#options;
    let parsedBytes = 0;
    try {
      // Look for new schema versions, because a stream can run for hours.
      yield* encoder.findSchemas();
      const { parts } = encoder;
      for (const line of decodeLines(lines)) {
        if (line.trim() !== '') {
          checkJsonLimits(line);
          const record = parseLine(line, parts);
          parsedBytes += objectBytes * (1 + (record.headers?.length ?? 0));
          if (record.timestamp !== undefined) yield* encoder.checkTimestamp(record, true);
          writes.add(record.json === undefined ? record : yield* encoder.encode(record, this.#recordCount));
          this.#recordCount++;
        }
        this.#lineNumber++;
      }
    } catch (error) {
      return { parsedBytes, problem: this.#problemOfLine(error) };
    }
    return { parsedBytes };
  }

  /**
   * True if the upload must wait until some of its records are written. An upload with no pending records never waits, because no completed
   * write would wake it up.
   */
  get #mustWaitForWrites(): boolean {
    const { memory, producer } = this.#options.context;
    return this.#waitingBytes > maxWaitingBytes || (this.#waitingBytes > 0 && (memory.isFull || producer.isFull()));
  }

  /** Sends the result of a line that cannot be written, and stops. */
  #fail(problem: HttpProblem): void {
    if (this.#hasStopped) return;
    this.#results = this.#results.then(() => this.#response.send([resultOfProblem(problem)], problem));
    this.#stop();
  }

  /** Reads no more records. */
  #stop(): void {
    if (this.#hasStopped) return;
    this.#hasStopped = true;
    this.#lineTimer?.cancel();
    this.#body.pause();
    this.#onStopped();
  }

  /** Starts a timeout for an incomplete line, so that a client cannot make the server buffer that line forever. */
  #watchLine(hasEnded: boolean): void {
    if (hasEnded || this.#lines.restBytes === 0) {
      this.#lineTimer?.cancel();
      this.#lineTimer = undefined;
    }
    if (this.#lines.restBytes > 0)
      this.#lineTimer ??= this.#options.context.clock.after(lineTimeoutMs, () => {
        this.#lineTimer = undefined;
        if (this.#pauses > 0) this.#watchLine(false);
        else this.#fail(new HttpProblem(408, 'REQUEST_TIMED_OUT', `The rest of line ${this.#lineNumber} took too long to arrive.`));
      });
  }

  #pauseWhileThrottled(): void {
    const { throttleTimeMs } = this.#options.context.quota;
    if (throttleTimeMs === 0) return;
    this.#pause();
    this.#options.context.clock.after(throttleTimeMs, () => this.#resume());
  }

  #pause(): void {
    this.#pauses++;
    this.#body.pause();
  }

  #resume(): void {
    this.#pauses--;
    if (this.#pauses === 0 && !this.#hasStopped) this.#body.resume();
  }

  /** Discards the rest of the body. Otherwise, the connection would be reset, and the client might lose the last results. */
  #discardRest(): void {
    const { socket } = this.#body;
    this.#body.resume();
    const timer = this.#options.context.clock.after(discardMs, () => socket.destroy());
    this.#body.on('end', () => timer.cancel());
    socket.on('close', () => timer.cancel());
  }
}

function parseLine(line: string, parts: GivenParts): ParsedRecord {
  try {
    return recordJson.parseRecord(line, parts);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new RecordJsonError(
      hasSeveralObjects(error, line)
        ? 'it contains several records. With curl, use --data-binary instead of -d, which removes the line breaks'
        : `it is not JSON: ${error.message}`,
    );
  }
}

function lineTooLargeError(line: number, maxBytes: number): HttpProblem {
  const hint = 'This is the limit for a record over HTTP. Use a Kafka client for larger ones.';
  return new HttpProblem(413, 'MESSAGE_TOO_LARGE', `Line ${line} is larger than ${maxBytes} bytes.`, { details: { hint } });
}
