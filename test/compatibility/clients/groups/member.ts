import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { type GroupEvent, parseKcatEvent, parseMemberEvent } from './history.ts';
import type { MemberProgram } from './programs.ts';

export interface MemberOptions {
  readonly program: MemberProgram;
  readonly name: string;
  readonly bootstrap: string;
  readonly topic: string;
  readonly group: string;
  /** The list to which the member's events are added. */
  readonly events: GroupEvent[];
}

/** A consumer group member in its own process. */
export class MemberProcess {
  readonly name: string;
  readonly #child: ChildProcess;
  readonly #events: GroupEvent[];
  /** The last lines of output that are not events, such as a stack trace. */
  errorOutput = '';

  constructor({ program, name, bootstrap, topic, group, events }: MemberOptions) {
    this.name = name;
    this.#events = events;
    const [command, ...args] = program.command(bootstrap, topic, group);
    this.#child = spawn(command, args, { stdio: ['pipe', 'pipe', 'pipe'] });
    this.#child.stdin!.on('error', () => {});
    const isKcat = program.speaks === 'kcat';
    readLines(this.#child.stdout!, (line) => this.#note(isKcat ? parseKcatEvent(name, line, Date.now()) : parseMemberEvent(name, line)));
    readLines(this.#child.stderr!, (line) => {
      const event = isKcat ? parseKcatEvent(name, line, Date.now()) : undefined;
      if (event !== undefined) this.#note(event);
      else this.errorOutput = `${this.errorOutput}${line}\n`.slice(-4000);
    });
    this.#child.once('close', () => this.#note({ type: 'ended', at: Date.now(), member: name }));
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Kills the process with SIGKILL, so that the member cannot send LeaveGroup. */
  async kill(): Promise<void> {
    if (!this.isRunning) return;
    this.#child.kill('SIGKILL');
    await once(this.#child, 'close');
  }

  /** Asks the member to leave its group and exit. Kills it after a timeout. */
  async stop(): Promise<void> {
    if (!this.isRunning) return;
    const closed = once(this.#child, 'close');
    this.#child.stdin!.end();
    if (this.#child.spawnfile === 'kcat') this.#child.kill('SIGTERM');
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), 15_000);
    await closed;
    clearTimeout(timer);
  }

  #note(event: GroupEvent | undefined): void {
    if (event !== undefined) this.#events.push(event);
  }
}

function readLines(stream: NodeJS.ReadableStream, take: (line: string) => void): void {
  let rest = '';
  stream.on('data', (chunk: Buffer) => {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop()!;
    for (const line of lines) take(line);
  });
}
