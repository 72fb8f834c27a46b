import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  realpathSync,
  rmSync,
  statfsSync,
  truncateSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { requireKoffi } from '#platform/node/optimizations/libc.ts';
import { collectOutput } from './processes.ts';

/** The ioctl EXT4_IOC_SHUTDOWN, and its flag EXT4_GOING_FLAGS_NOLOGFLUSH. */
const shutdownRequest = 0x8004587d;
const withoutFlush = 2;
/** Freezes the file system of descriptor 3, and thaws it at the end of the input. The input also ends if this process is killed. */
const freezeScript = 'trap "" INT TERM HUP PIPE; fsfreeze --freeze /dev/fd/3 || exit; echo; read -r line; fsfreeze --unfreeze /dev/fd/3';

/** A small file system in an image file, which a test can fill or cut off without affecting the machine's disk. */
export interface SmallDisk {
  readonly directory: string;
  /** Fills the file system until only `freeBytes` are free. Can be called again with another number. */
  fill(freeBytes: number): void;
  /** Frees the space that {@link fill} has used. */
  empty(): void;
  /** Blocks all writes with `fsfreeze`, as the snapshot of a volume does. Thaws after `durationMs`, or when `signal` aborts. */
  freeze(durationMs: number, signal: AbortSignal): Promise<void>;
  /** Shuts the file system down without a flush. Data and metadata that are only in memory are lost, and all further calls fail. */
  cutPower(): void;
  /** Mounts the file system again after {@link cutPower}. No process may have open files in it. */
  restorePower(): void;
  /** Unmounts the file system, and leaves an empty directory. With `keep`, the image file stays next to the directory. */
  remove(options?: { keep?: boolean }): void;
}

/**
 * Creates a directory and mounts an ext4 image there. The image file is sparse, so it uses only the space that is written. Mounting needs
 * root on Linux.
 * @returns undefined if this process may not mount the image
 */
export function mountSmallDisk(directory: string, bytes: number): SmallDisk | undefined {
  if (process.platform !== 'linux') return undefined;
  const image = `${directory}.image`;
  closeSync(openSync(image, 'w'));
  truncateSync(image, bytes);
  mkdirSync(directory, { recursive: true });
  // Reserve no blocks for root, because the tests run as root.
  const isMounted = runs('mkfs.ext4', '-q', '-m', '0', image) && runs('mount', '-o', 'loop', image, directory);
  if (!isMounted) {
    rmSync(image);
    return undefined;
  }
  rmSync(join(directory, 'lost+found'), { recursive: true });
  const ballast = `${join(directory, '.ballast')}`;
  return {
    directory,
    fill(freeBytes) {
      const { bavail, bsize } = statfsSync(directory);
      const taken = bavail * bsize - freeBytes;
      // fallocate reserves the space without writing any data.
      if (taken > 0) runs('fallocate', '-l', String(taken), ballast);
    },
    empty() {
      rmSync(ballast, { force: true });
    },
    freeze: (durationMs, signal) => freeze(directory, image, durationMs, signal),
    cutPower() {
      shutDown(directory, image);
    },
    restorePower() {
      execFileSync('umount', [directory]);
      execFileSync('mount', ['-o', 'loop', image, directory]);
    },
    remove({ keep = false } = {}) {
      runs('umount', '--lazy', directory); // --lazy, because a process that was just killed may still have open files
      if (!keep) rmSync(image, { force: true });
    },
  };
}

function shutDown(directory: string, image: string): void {
  const koffi = requireKoffi();
  assert(koffi !== undefined, `cannot call ioctl on ${process.arch}`);
  const ioctl = koffi.load(null).func('ioctl', 'int', ['int', 'unsigned long', 'void *']);
  const descriptor = openMounted(directory, image);
  try {
    assert.equal(
      ioctl(descriptor, shutdownRequest, Uint32Array.of(withoutFlush)),
      0,
      `cannot shut down ${directory}: errno ${koffi.errno()}`,
    );
  } finally {
    closeSync(descriptor);
  }
}

async function freeze(directory: string, image: string, durationMs: number, signal: AbortSignal): Promise<void> {
  const descriptor = openMounted(directory, image);
  // Detach the shell, so that it outlives a kill of this process group, and thaws.
  const shell = spawn('sh', ['-c', freezeScript], { stdio: ['pipe', 'pipe', 'pipe', descriptor], detached: true });
  closeSync(descriptor);
  const errors = collectOutput(shell, 'stderr');
  const ended = once(shell, 'close');
  try {
    await Promise.race([once(shell.stdout!, 'data').then(() => sleep(durationMs, undefined, { signal })), ended]);
  } finally {
    shell.stdin!.destroy();
    const [code] = await ended;
    assert.equal(code, 0, `fsfreeze failed on ${directory}: ${errors()}`);
  }
}

/** Opens the root of a mounted image. Without the mount, the directory belongs to the machine's own file system, which must stay intact. */
function openMounted(directory: string, image: string): number {
  const expected = realpathSync(image);
  const descriptor = openSync(directory, 'r');
  if (imageOf(descriptor) === expected) return descriptor;
  closeSync(descriptor);
  throw new Error(`refusing to shut down or freeze ${directory}, because ${image} is not mounted there`);
}

/** Finds the image file behind the file system of an open file. Returns undefined if the file system is not on a loop device. */
function imageOf(descriptor: number): string | undefined {
  const { dev } = fstatSync(descriptor, { bigint: true });
  const major = (dev >> 8n) & 0xfffn;
  const minor = (dev & 0xffn) | ((dev >> 12n) & 0xfff00n);
  const path = `/sys/dev/block/${major}:${minor}/loop/backing_file`;
  return existsSync(path) ? readFileSync(path, 'utf8').trimEnd() : undefined;
}

function runs(command: string, ...args: string[]): boolean {
  return spawnSync(command, args, { stdio: 'ignore' }).status === 0;
}
