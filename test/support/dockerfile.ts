import { cpSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runSuccessfully } from './processes.ts';

const root = join(import.meta.dirname, '..', '..');

/** The settings with which a container of the image starts. */
export interface Image {
  /** The directory with the files that the image adds to its base image. This machine's files are used as the base image. */
  readonly layer: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly entrypoint: readonly string[];
}

/** Reads the settings of the repository's Dockerfile, and creates a layer in `folder` that has only the Node.js of the tests. */
export function imitateImage(folder: string): Image {
  const dockerfile = readFileSync(join(root, 'Dockerfile'), 'utf8');
  const layer = join(folder, 'image', 'upper');
  cpSync(process.execPath, join(layer, 'usr/local/bin/node'), { dereference: true });
  return {
    layer,
    environment: Object.fromEntries(Array.from(dockerfile.matchAll(/^ENV (\w+)=(.*)$/gm), ([, name, value]) => [name, value])),
    entrypoint: JSON.parse(/^ENTRYPOINT (.*)$/m.exec(dockerfile)![1]!) as string[],
  };
}

/** Mounts an overlay over the files of this machine. Changed files are stored in `upper` in the folder. @returns the mount point */
export async function mountOver(folder: string): Promise<string> {
  const [upper, work, merged] = ['upper', 'work', 'merged'].map((name) => join(folder, name)) as [string, string, string];
  for (const directory of [upper, work, merged]) mkdirSync(directory, { recursive: true });
  await runSuccessfully('mount', ['-t', 'overlay', 'overlay', '-o', `lowerdir=/,upperdir=${upper},workdir=${work}`, merged]);
  for (const system of ['proc', 'dev']) await runSuccessfully('mount', ['--bind', '--make-private', `/${system}`, join(merged, system)]);
  await runSuccessfully('mount', ['-t', 'tmpfs', 'shm', join(merged, 'dev', 'shm')]);
  return merged;
}

/** Removes the mount of {@link mountOver}, even if it is in use. */
export async function unmount(folder: string): Promise<void> {
  const merged = join(folder, 'merged');
  for (const mounted of [join(merged, 'dev', 'shm'), join(merged, 'dev'), join(merged, 'proc'), merged]) {
    await runSuccessfully('umount', ['--lazy', mounted]).catch(() => {});
  }
}
