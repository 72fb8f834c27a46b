import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import type { BrokerProcesses } from '../../support/broker-processes.ts';
import { residentMegabytes } from '../../support/memory.ts';

const maxResidentMegabytes = 1_000;
const readBytes = 1_000_000;

/** Finds broker processes that have exited, use too much memory, or have logged an error. Cheap enough to call after every request. */
export class BrokerWatch {
  readonly #cluster: BrokerProcesses;
  /** Bytes of each broker's log that have been read. */
  readonly #positions = new Map<number, number>();
  readonly #incompleteLines = new Map<number, string>();
  readonly #buffer = Buffer.alloc(readBytes);
  /** Highest memory usage of a broker so far. */
  highestMegabytes = 0;

  constructor(cluster: BrokerProcesses) {
    this.#cluster = cluster;
  }

  /** @returns new problems. `isFatal` means that the cluster cannot be used any longer. */
  check(): { what: string; isFatal: boolean }[] {
    return this.#cluster.ids.flatMap((id) => {
      const errors = this.#newErrorLines(id).map((line) => ({ what: `broker ${id} logged an error: ${line}`, isFatal: false }));
      if (!this.#cluster.isRunning(id))
        return [...errors, { what: `broker ${id} exited. ${errors.map(({ what }) => what).join(' ')}`, isFatal: true }];
      const megabytes = residentMegabytes(this.#cluster.pid(id));
      this.highestMegabytes = Math.max(this.highestMegabytes, megabytes);
      if (megabytes > maxResidentMegabytes) errors.push({ what: `broker ${id} uses more than ${maxResidentMegabytes} MB`, isFatal: true });
      return errors;
    });
  }

  #newErrorLines(id: number): string[] {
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
      return lines.filter(isErrorLine);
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
