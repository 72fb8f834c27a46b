import { createInterface } from 'node:readline';
import { Program } from '#cli/testing.ts';
import type { PendingSend } from '../history/index.ts';

/** Runs a plain producer of another language. test/compatibility/clients/README.md describes its input and output. */
export class PipedProducer {
  readonly program: Program;
  readonly #pending = new Map<string, PendingSend>();

  constructor(command: string, args: readonly string[]) {
    this.program = new Program(command, [...args]);
    createInterface({ input: this.program.process.stdout! }).on('line', (line) => {
      const [value = '', outcome, offset] = line.split(' ');
      // librdkafka reports no offset for a failed batch that a later acknowledgement confirms. The record must still be in the log.
      if (outcome === 'ok') this.#pending.get(value)?.acknowledged(offset === 'None' ? undefined : Number(offset));
      else this.#pending.get(value)?.unknown(line);
      this.#pending.delete(value);
    });
  }

  /** Number of records without an outcome. */
  get pendingCount(): number {
    return this.#pending.size;
  }

  /** Sends a unique value without waiting, and later reports its outcome to `send`. */
  send(partition: number, value: string, send: PendingSend): void {
    this.#pending.set(value, send);
    this.program.type(`${partition} ${value}\n`);
  }

  /** Waits for all outcomes, and for the end of the process. */
  async close(): Promise<void> {
    this.program.endInput();
    const code = await this.program.ended;
    if (code !== 0) throw new Error(`the process exited with ${code}\n${this.program.errors.slice(-2000)}`);
  }
}
