import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface, type Interface } from 'node:readline';
import { collectOutput } from '../../../support/processes.ts';
import type { Program } from '../programs.ts';

export interface RemoteProducerOptions {
  readonly bootstrap: string;
  readonly topic: string;
  readonly transactionalId: string;
  readonly timeoutMs: number;
}

/** A transactional producer in its own process, controlled by commands. */
export class RemoteProducer {
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;
  readonly #stderr: () => string;

  private constructor(child: ChildProcess, lines: Interface) {
    this.#child = child;
    // The response to a command reports that the process has exited. An unhandled EPIPE would end the caller before its cleanup.
    child.stdin!.on('error', () => {});
    this.#lines = lines[Symbol.asyncIterator]();
    this.#stderr = collectOutput(child, 'stderr');
  }

  /** Starts the process. If the client sends InitProducerId before the first transaction, also waits for the response. */
  static async start(program: Program, { bootstrap, topic, transactionalId, timeoutMs }: RemoteProducerOptions): Promise<RemoteProducer> {
    const args = [...program.before, 'produce', bootstrap, topic, transactionalId, String(timeoutMs)];
    const child = spawn(program.command, args, { stdio: ['pipe', 'pipe', 'pipe'] });
    const producer = new RemoteProducer(child, createInterface({ input: child.stdout! }));
    await producer.#succeeded('start', producer.#response());
    return producer;
  }

  /** Sends a command to the process, such as `commit`. @returns 'ok', or the error */
  sendCommand(command: string): Promise<string> {
    this.#child.stdin!.write(`${command}\n`);
    return this.#response();
  }

  /** @throws if a command fails */
  async runCommands(...commands: readonly string[]): Promise<void> {
    for (const command of commands) await this.#succeeded(command, this.sendCommand(command));
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    // Use SIGKILL so that the transaction stays open. Some clients would abort it in a clean shutdown.
    this.#child.kill('SIGKILL');
    await once(this.#child, 'close');
  }

  async #response(): Promise<string> {
    const { value, done } = await this.#lines.next();
    return done ? `failed, because the process exited: ${this.#stderr().slice(-2000)}` : value;
  }

  async #succeeded(command: string, response: Promise<string>): Promise<void> {
    const text = await response;
    if (text !== 'ok') throw new Error(`the command "${command}" failed: ${text}`);
  }
}
