/** What no broker can exceed on this machine: a bare `node:net` server, and the disk. */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, fdatasyncSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { medianOf } from '../statistics.ts';
import { LoadConnection } from './connection.ts';
import { type LoadResult, runLoad, type Session } from './generator.ts';

/** Runs bare-server.ts in its own process. */
export class BareServer {
  readonly #child: ChildProcess;
  readonly #port: number;

  private constructor(child: ChildProcess, port: number) {
    this.#child = child;
    this.#port = port;
  }

  /** @param options.isDurable whether it responds only when a request is on disk */
  static async start({ isDurable = false } = {}): Promise<BareServer> {
    const directory = isDurable ? [mkdtempSync(join(tmpdir(), 'kafka-lite-floor-'))] : [];
    const child = spawn(process.execPath, [join(import.meta.dirname, 'bare-server.ts'), ...directory], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    child.once('exit', () => isDurable && rmSync(directory[0]!, { recursive: true, force: true }));
    const [port] = await once(child.stdout, 'data');
    return new BareServer(child, Number(String(port)));
  }

  /**
   * Records a broker's response to the first request of each session. The sessions cannot be used with the broker afterwards.
   * @returns a function that runs the sessions against the bare server, which repeats those responses
   */
  async imitate(sessions: readonly Session[]): Promise<(seconds: number) => Promise<LoadResult>> {
    const responses = new Map<Session, Buffer>();
    for (const session of sessions) {
      const connection = await LoadConnection.open(session.address);
      const frame = await connection.exchange(session.next()).finally(() => connection.close());
      const response = Buffer.concat([Buffer.alloc(4), frame]);
      response.writeInt32BE(frame.length);
      responses.set(session, response);
    }
    return (seconds) =>
      runLoad(sessions, [this.#child.pid!], seconds, async (session) => {
        const connection = await LoadConnection.open({ host: '127.0.0.1', port: this.#port });
        await connection.exchange(responses.get(session)!);
        return connection;
      });
  }

  stop(): void {
    this.#child.kill();
  }
}

/** Appends to a file, with an fdatasync after each 256 KiB. */
export function measureSyncedAppends(seconds: number): { mbPerSecond: number } {
  const size = 256 * 1024;
  const times = timeSyncedWrites(seconds, size, null);
  return { mbPerSecond: (times.length * size) / 1000 / times.reduce((sum, ms) => sum + ms) };
}

/** Overwrites 4 KiB and calls fdatasync. An overwrite is the fastest durable write, because it changes no metadata. */
export function measureSyncedOverwrite(seconds: number): { p50Ms: number } {
  return { p50Ms: medianOf(timeSyncedWrites(seconds, 4096, 0)) };
}

/** Writes to the file system that has the brokers' data. @param position null to append @returns the time of each write, in ms */
function timeSyncedWrites(seconds: number, size: number, position: number | null): number[] {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-disk-'));
  const file = openSync(join(directory, 'data'), 'w');
  try {
    const [bytes, times] = [randomBytes(size), [] as number[]];
    for (const end = performance.now() + seconds * 1000; performance.now() < end;) {
      const started = performance.now();
      writeSync(file, bytes, 0, size, position);
      fdatasyncSync(file);
      times.push(performance.now() - started);
    }
    return times;
  } finally {
    closeSync(file);
    rmSync(directory, { recursive: true });
  }
}
