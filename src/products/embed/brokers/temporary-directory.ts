import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { NodeDisk, SystemRandom } from '#platform';

const removeWhenInputEnds = `process.stdin.resume().on('close', () =>
  process.getBuiltinModule('node:fs').rmSync(process.env.KAFKA_LITE_REMOVE, { recursive: true, force: true, maxRetries: 10 }))`;

/**
 * The temporary data directory for `storage: 'disk'`. If this process exits without removing the directory, a child process removes it.
 * Signal handlers are not used, because they would change how the user's process exits, and because test runners kill their workers.
 */
export class TemporaryDirectory {
  readonly path = `${tmpdir()}/kafka-lite-cluster-${new SystemRandom().uuid()}`;
  readonly #cleaner = spawn(process.execPath, ['-e', removeWhenInputEnds], {
    // Detach the child process that removes the directory, so that Ctrl-C does not kill it.
    detached: true,
    windowsHide: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    env: { ...process.env, NODE_OPTIONS: '', ELECTRON_RUN_AS_NODE: '1', KAFKA_LITE_REMOVE: this.path },
  });

  constructor() {
    // Ignore errors, because the cluster works even if the cleanup process cannot start.
    this.#cleaner.on('error', () => {}).unref();
    (this.#cleaner.stdin as Partial<Socket> | undefined)?.unref?.();
  }

  /** @throws DiskError */
  remove(): void {
    new NodeDisk().removeDirectory(this.path);
    this.#cleaner.kill();
  }
}
