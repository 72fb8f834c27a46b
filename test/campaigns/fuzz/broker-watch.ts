import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import type { BrokerProcesses } from '../../support/broker-processes.ts';
import { peakResidentMegabytes, residentMegabytes } from '../../support/memory.ts';
import type { LongTick } from './event-loop-monitor.ts';
import type { MemoryCgroup } from './memory-limit.ts';

const readBytes = 1_000_000;
const longTickStart = '{"longTick":';

/** The news about one broker. */
export interface BrokerNews {
  readonly broker: number;
  /** `isFatal` means that the cluster cannot be used any longer. */
  readonly problems: readonly { readonly what: string; readonly isFatal: boolean }[];
  readonly longTicks: readonly LongTick[];
}

/** Finds brokers that have exited, use too much memory, or have logged an error or a long tick. Cheap enough to call after every request. */
export class BrokerWatch {
  readonly #cluster: BrokerProcesses;
  readonly #cgroups: ReadonlyMap<number, MemoryCgroup | undefined>;
  readonly #limitMegabytes: number;
  /** Bytes of each broker's log that have been read. */
  readonly #positions = new Map<number, number>();
  readonly #incompleteLines = new Map<number, string>();
  readonly #buffer = Buffer.alloc(readBytes);
  /** Highest resident memory of a broker so far. */
  highestMegabytes = 0;

  constructor(cluster: BrokerProcesses, cgroups: ReadonlyMap<number, MemoryCgroup | undefined>, limitMegabytes: number) {
    this.#limitMegabytes = limitMegabytes;
    this.#cluster = cluster;
    this.#cgroups = cgroups;
  }

  check(): BrokerNews[] {
    return this.#cluster.ids.map((broker) => {
      const lines = this.#newLines(broker);
      const errors = lines.filter(isErrorLine);
      const fatal = this.#findFatalProblem(broker, errors);
      const problems =
        fatal === undefined
          ? errors.map((line) => ({ what: `broker ${broker} logged an error: ${line}`, isFatal: false }))
          : [{ what: fatal, isFatal: true }];
      const longTicks = lines.filter((line) => line.startsWith(longTickStart)).map((line) => JSON.parse(line).longTick as LongTick);
      return { broker, problems, longTicks };
    });
  }

  #findFatalProblem(id: number, errors: readonly string[]): string | undefined {
    const [cgroup, limitMegabytes] = [this.#cgroups.get(id), this.#limitMegabytes];
    if (!this.#cluster.isRunning(id))
      return cgroup?.hasKilled
        ? `broker ${id} was killed at the memory limit of ${limitMegabytes} MiB`
        : `broker ${id} exited. ${errors.join(' ')}`;
    const megabytes = (process.platform === 'linux' ? peakResidentMegabytes : residentMegabytes)(this.#cluster.pid(id));
    this.highestMegabytes = Math.max(this.highestMegabytes, megabytes);
    // Resident memory includes the code of Node, which a cgroup can evict.
    return cgroup === undefined && megabytes > limitMegabytes ? `broker ${id} used more than ${limitMegabytes} MiB` : undefined;
  }

  #newLines(id: number): string[] {
    const path = this.#cluster.outputFileOf(id);
    if (!existsSync(path)) return [];
    const file = openSync(path, 'r');
    try {
      const position = this.#positions.get(id) ?? 0;
      const length = readSync(file, this.#buffer, 0, readBytes, position);
      if (length === 0) return [];
      this.#positions.set(id, position + length);
      const lines = ((this.#incompleteLines.get(id) ?? '') + this.#buffer.toString('utf8', 0, length)).split('\n');
      this.#incompleteLines.set(id, lines.pop()!);
      return lines;
    } finally {
      closeSync(file);
    }
  }
}

/** True for log lines with the level error, and for lines that only a crashing process prints. */
function isErrorLine(line: string): boolean {
  if (line.startsWith('{')) return /"level":"(error|fatal)"|UNKNOWN_SERVER_ERROR|AssertionError/.test(line);
  return /^\S*Error\b|^FATAL|heap out of memory|unhandled/i.test(line);
}
