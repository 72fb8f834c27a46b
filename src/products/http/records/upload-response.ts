import type { FastifyReply } from 'fastify';
import type { HttpProblem } from '../errors/problem.ts';
import { writeChunk } from '../request/write-chunk.ts';
import { mostImportantProblem } from './record-writes.ts';

/**
 * The response to a streamed upload of records, with one line per record. The response starts only when a record has been written. If no
 * record is written, the first error becomes the response, so that clients see the failure in the HTTP status.
 */
export class UploadResponse {
  readonly #reply: FastifyReply;
  /** Results of failed records. They are not sent until at least one record of the upload has been written. */
  readonly #failed: Iterable<string>[] = [];
  readonly #problems: HttpProblem[] = [];

  constructor(reply: FastifyReply) {
    this.#reply = reply;
  }

  /**
   * Sends results. Resolves when the client can receive more, or has disconnected.
   * @param problem set if none of these records was written
   */
  async send(results: Iterable<string>, problem?: HttpProblem): Promise<void> {
    if (!this.#hasStarted) {
      if (problem !== undefined) {
        this.#failed.push(results);
        this.#problems.push(problem);
        return;
      }
      this.#start();
      for (const failed of this.#failed) await this.#write(failed);
    }
    await this.#write(results);
  }

  /** @throws HttpProblem if an error occurred before any record was written */
  end(): void {
    if (!this.#hasStarted) {
      const problem = mostImportantProblem(this.#problems);
      if (problem !== undefined) throw problem;
      this.#start();
    }
    this.#reply.raw.end();
  }

  destroy(error: Error): void {
    this.#reply.raw.destroy(error);
  }

  get #hasStarted(): boolean {
    return this.#reply.raw.headersSent;
  }

  #start(): void {
    const reply = this.#reply;
    reply.hijack();
    reply.raw.writeHead(200, { ...(reply.getHeaders() as Record<string, string>), 'content-type': 'application/x-ndjson' });
    reply.raw.flushHeaders();
  }

  async #write(results: Iterable<string>): Promise<void> {
    const response = this.#reply.raw;
    if (!response.closed) await writeChunk(response, `${Array.from(results).join('\n')}\n`);
  }
}
