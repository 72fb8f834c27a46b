import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { NodeDisk, SystemRandom } from '#platform';

const removeWhenInputEnds = `process.stdin.resume().on('close', () =>
  process.getBuiltinModule('node:fs').rmSync(process.env.KAFKA_LITE_REMOVE, { recursive: true, force: true, maxRetries: 10 }))`;

/**
 * The directory of `storage: 'disk'`. A child process removes it if this process ends first. Signal handlers would not do: they would
 * change how the user's process ends, and test runners kill their workers.
 */
export class TemporaryDirectory {
  readonly path = `${tmpdir()}/kafka-lite-cluster-${new SystemRandom().uuid()}`;
  readonly #cleaner = spawn(process.execPath, ['-e', removeWhenInputEnds], {
    // Ctrl-C must not reach it.
    detached: true,
    windowsHide: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    env: { ...process.env, NODE_OPTIONS: '', ELECTRON_RUN_AS_NODE: '1', KAFKA_LITE_REMOVE: this.path },
  });

  constructor() {
    // The cluster also works if the cleaner cannot start.
    this.#cleaner.on('error', () => {}).unref();
    (this.#cleaner.stdin as Partial<Socket> | undefined)?.unref?.();
  }

  /** @throws DiskError */
  remove(): void {
    new NodeDisk().removeDirectory(this.path);
    this.#cleaner.kill();
  }
}
