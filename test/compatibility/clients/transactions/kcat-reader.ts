import { type ChildProcess, spawn } from 'node:child_process';
import { collectOutput } from '../../../support/processes.ts';

const properties = { 'isolation.level': 'read_committed', 'topic.metadata.refresh.interval.ms': 1000 };

/**
 * Reads the committed records of a topic continuously with kcat, from the beginning. kcat exits when it has lost the connections to all
 * brokers. This class then starts a new kcat process, which reads the topic from the beginning again.
 */
export class KcatReader {
  readonly #args: readonly string[];
  readonly #earlier: string[] = [];
  #child!: ChildProcess;
  #printed!: () => string;
  #errorOutput!: () => string;
  #isStopped = false;

  constructor(bootstrap: string, topic: string) {
    const options = Object.entries(properties).flatMap(([name, value]) => ['-X', `${name}=${value}`]);
    this.#args = ['-C', '-b', bootstrap, '-t', topic, '-u', '-o', 'beginning', ...options, '-f', '%p %s\\n'];
    this.#start();
  }

  /** The values that the current kcat process has read, by partition. */
  values(partitions: number): string[][] {
    return valuesIn(this.#printed(), partitions);
  }

  /** The values that each earlier kcat process had read, by partition. */
  earlier(partitions: number): string[][][] {
    return this.#earlier.map((text) => valuesIn(text, partitions));
  }

  get errorOutput(): string {
    return this.#errorOutput();
  }

  stop(): void {
    this.#isStopped = true;
    this.#child.kill('SIGKILL');
  }

  #start(): void {
    const child = spawn('kcat', this.#args, { stdio: ['ignore', 'pipe', 'pipe'] });
    this.#child = child;
    this.#printed = collectOutput(child, 'stdout');
    this.#errorOutput = collectOutput(child, 'stderr');
    child.once('close', () => {
      if (this.#isStopped) return;
      this.#earlier.push(this.#printed());
      this.#start();
    });
  }
}

function valuesIn(text: string, partitions: number): string[][] {
  // The last line may be incomplete.
  const lines = text
    .slice(0, text.lastIndexOf('\n') + 1)
    .split('\n')
    .map((line) => line.split(' '));
  return Array.from({ length: partitions }, (_, partition) => lines.filter(([of]) => of === String(partition)).map(([, value]) => value!));
}
