import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Program } from '../programs.ts';

/** Runs a process that reports how many records it has processed, and restarts it if it exits with an error. */
class RestartingProcess {
  readonly #command: string;
  readonly #args: readonly string[];
  #child: ChildProcess | undefined;
  #isWanted = false;
  /** The number of records in committed transactions. */
  count = 0;
  /** The output of processes that exited with an error. */
  readonly failures: string[] = [];

  constructor({ command, before }: Program, args: readonly string[]) {
    this.#command = command;
    this.#args = [...before, ...args];
  }

  start(): void {
    this.#isWanted = true;
    const child = spawn(this.#command, this.#args, { stdio: ['pipe', 'pipe', 'pipe'] });
    this.#child = child;
    child.stdin.on('error', () => {});
    let rest = '';
    child.stdout.on('data', (chunk: Buffer) => {
      const lines = (rest + chunk).split('\n');
      rest = lines.pop()!;
      for (const line of lines) this.count += Number(line.split(' ')[1]);
    });
    let stderr = '';
    child.stderr.on('data', (chunk: Buffer) => {
      stderr = (stderr + chunk).slice(-4000);
    });
    child.once('close', (code) => {
      if (child !== this.#child || !this.#isWanted || code === 0) return;
      this.failures.push(stderr);
      setTimeout(() => this.#isWanted && this.start(), 500);
    });
  }

  /** Stops the process. With SIGTERM, it first finishes its transaction and leaves its group. With SIGKILL, it does neither. */
  async stop(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    this.#isWanted = false;
    const child = this.#child;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const closed = once(child, 'close');
    if (signal === 'SIGKILL') child.kill('SIGKILL');
    else child.stdin!.end();
    const timer = setTimeout(() => child.kill('SIGKILL'), 20_000);
    await closed;
    clearTimeout(timer);
  }
}

export interface CopierOptions {
  readonly bootstrap: string;
  readonly source: string;
  readonly target: string;
  readonly group: string;
  /** The number of partitions of the target topic. */
  readonly partitions: number;
  /** The number of target partitions that each record is copied to, in one transaction. */
  readonly copies: number;
  /** Of every `abortEvery` transactions, the program first aborts one and then repeats it. 0 aborts none. */
  readonly abortEvery: number;
  readonly transactionalId: string;
  /** The transaction timeout. With 'defaults', the programs of Java, confluent-kafka and kafkajs change no timeout or retry setting. */
  readonly timeoutMs: number | 'defaults';
  /** Consumer settings with Java's names, for clients that accept them. */
  readonly settings?: readonly string[];
}

/** Copies records from one topic to another, and commits the consumer offsets in the same transactions. */
export class CopierProcess extends RestartingProcess {
  constructor(program: Program, options: CopierOptions) {
    const { bootstrap, source, target, group, partitions, copies, abortEvery, transactionalId, timeoutMs, settings = [] } = options;
    const numbers = [partitions, copies, abortEvery].map(String);
    super(program, ['copy', bootstrap, source, target, group, ...numbers, transactionalId, String(timeoutMs), ...settings]);
  }
}

export interface KeyWriterOptions {
  readonly bootstrap: string;
  readonly topic: string;
  readonly partitions: number;
  readonly records: number;
  /** Records per second. */
  readonly rate: number;
  readonly transactionalId: string;
  readonly timeoutMs: number;
}

/**
 * Writes `records` records in transactions, each exactly once, and then exits. The keys and values are consecutive numbers from 0. Only the
 * program with the Java client supports this.
 */
export class KeyWriterProcess extends RestartingProcess {
  constructor(program: Program, { bootstrap, topic, partitions, records, rate, transactionalId, timeoutMs }: KeyWriterOptions) {
    super(program, ['write', bootstrap, topic, ...[partitions, records, rate].map(String), transactionalId, String(timeoutMs)]);
  }
}
