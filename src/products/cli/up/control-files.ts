import { resolve } from 'node:path';
import { type DiskLock, ignoreError, inspectDirectoryLock, type Platform, readTextIfExists, rotateLogFile, sleep } from '#platform';
import { checkFormatAndLock } from '#storage';
import { commandLine } from '#util';
import { checkDirectoryOwner, defaultDataDirectory } from '../data-directories.ts';
import type { ExitCode } from '../exit-codes.ts';
import type { UpFlags } from './up-options.ts';

export const controlIntervalMs = 100;
const maxLogBytes = 10 * 1024 * 1024;

/** The command that stops a cluster. @param data the value of --data */
export function downCommand(data: string | undefined): string {
  return data === undefined ? commandLine`down` : commandLine`down --data=${resolve(data)}`;
}

/** The status that a running `up` reports to other commands. */
export interface UpReport {
  readonly pid: number;
  readonly flags: UpFlags;
  /** The ready message as text and as JSON; undefined while a broker is not ready. */
  readonly ready: { readonly text: string; readonly json: string } | undefined;
  readonly problems: readonly string[];
}

/**
 * Control files in `DATA/.up`. `up --detach` and `down` use these files to talk to the `up` process that has locked the directory. Signals
 * are not used, because a process id may be reused, and Windows has no signal for a clean shutdown. A Unix socket is not used, because its
 * path is limited to 104 bytes.
 */
export class ControlFiles {
  readonly dataDirectory: string;
  readonly logFile: string;
  readonly #directory: string;
  readonly #platform: Platform;
  #lock: DiskLock | undefined;

  constructor(data: string | undefined, platform: Platform) {
    this.dataDirectory = data ?? defaultDataDirectory(platform.disk);
    this.logFile = resolve(this.dataDirectory, 'up.log');
    this.#directory = `${this.dataDirectory}/.up`;
    this.#platform = platform;
  }

  /** Describes the `up` process that is using this data directory; undefined if there is none. */
  get holder(): string | undefined {
    return this.#exists('.lock') ? inspectDirectoryLock(this.#directory).holder : undefined;
  }

  /** The outcome of the last `up` process. Valid only while no `up` is running ({@link holder} is undefined). */
  get outcome(): ExitCode | 'killed' | 'never ran' {
    const code = readTextIfExists(this.#platform.disk, `${this.#directory}/exit-code`);
    return code ? (Number(code) as ExitCode) : this.#exists('.lock') ? 'killed' : 'never ran';
  }

  /** Locks the directory. Then responds to other CLI commands, such as `down`, until this process exits. @throws DiskError ELOCKED */
  serve(up: { isDetached: boolean; report(): UpReport; stop(): void }): void {
    const { disk, clock } = this.#platform;
    disk.makeDirectory(this.#directory);
    // Check again, because another account may have created the directory since the start.
    checkDirectoryOwner(disk, this.dataDirectory);
    this.#lock = checkFormatAndLock(disk, this.#directory);
    for (const name of ['stop', 'exit-code']) disk.remove(`${this.#directory}/${name}`);
    const answer = async () => {
      // A detached cluster also stops if its data was deleted, because `down` could no longer find it.
      if (this.#exists('stop') || (up.isDetached && !this.#exists('.lock'))) return up.stop();
      if (!this.#exists('report'))
        await disk.replace(`${this.#directory}/report`, Buffer.from(JSON.stringify(up.report())), 'create-private');
      if (!up.isDetached || (disk.stat(this.logFile)?.size ?? 0) < maxLogBytes) return;
      // Rotate the log by copying and truncating it instead of renaming it, because the brokers keep the file open.
      await rotateLogFile(this.logFile, (content) => disk.replace(`${this.logFile}.1`, content, 'create-private').catch(ignoreError));
    };
    void (async () => {
      for (; ; await sleep(clock, controlIntervalMs)) await answer().catch(ignoreError);
    })();
  }

  /** Writes the exit code to a file, for `down` to read. The lock is released when the process exits. */
  async recordExit(code: ExitCode): Promise<void> {
    if (this.#lock !== undefined)
      await this.#platform.disk.replace(`${this.#directory}/exit-code`, Buffer.from(`${code}`)).catch(ignoreError);
  }

  /**
   * Reads and deletes the status report, so that `up` writes a new report. @returns the deleted report. The first call may return a stale
   * report from an `up` process that has died
   */
  takeReport(): UpReport | undefined {
    const text = readTextIfExists(this.#platform.disk, `${this.#directory}/report`);
    if (text !== undefined) this.#platform.disk.remove(`${this.#directory}/report`);
    return text ? JSON.parse(text) : undefined;
  }

  requestStop(): void {
    this.#platform.disk.append(`${this.#directory}/stop`, Buffer.alloc(0));
  }

  #exists(name: string): boolean {
    return this.#platform.disk.stat(`${this.#directory}/${name}`) !== undefined;
  }
}
