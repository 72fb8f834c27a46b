import { cpSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { runSuccessfully } from './processes.ts';

const root = join(import.meta.dirname, '..', '..');

/** The settings with which a container of the image starts. */
export interface Image {
  /** The directory with the files that the image adds to its base image. This machine's files are used as the base image. */
  readonly layer: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly user: string;
  readonly directory: string;
  readonly volumes: readonly string[];
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
  readonly healthcheck: readonly string[];
}

interface Stage {
  readonly name: string;
  readonly layer: string;
  readonly environment: Record<string, string>;
  user: string;
  directory: string;
  readonly volumes: string[];
  entrypoint: string[];
  command: string[];
  healthcheck: string[];
}

/** Id of the unprivileged user `node` in the Docker images of Node. */
export const nodeUser = 1000;

/**
 * Runs the steps of the repository's Dockerfile without Docker. Each build stage runs in an overlay over this machine's files, with the
 * Node version that runs the tests. Nothing outside `folder` changes.
 * @param options.skipsFiles reads only the settings of the image, and leaves its layer empty except for Node
 * @throws if a step fails or has an unsupported type
 */
export async function buildImage(folder: string, { skipsFiles = false } = {}): Promise<Image> {
  const stages: Stage[] = [];
  for (const line of readFileSync(join(root, 'Dockerfile'), 'utf8').split('\n')) {
    if (line.trim() === '' || line.startsWith('#') || (skipsFiles && /^(RUN|COPY) /.test(line))) continue;
    const [, word = '', rest = ''] = /^([A-Z]+) (.*)$/.exec(line) ?? [];
    if (word === 'FROM') stages.push(newStage(rest, folder, stages.length));
    else await executeInstruction(word, rest, stages.at(-1)!, stages, folder);
  }
  const { name: _, ...image } = stages.at(-1)!;
  return image;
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

function newStage(from: string, folder: string, index: number): Stage {
  const [, base, name = ''] = /^(\S+)(?: AS (\S+))?$/.exec(from)!;
  if (!base!.startsWith('node:24')) throw new Error(`FROM ${from}: the tests support only base images with Node 24 (node:24...)`);
  const stageFolder = join(folder, `stage-${index}`);
  const layer = join(stageFolder, 'upper');
  mkdirSync(join(layer, 'usr', 'local', 'bin'), { recursive: true });
  cpSync(process.execPath, join(layer, 'usr', 'local', 'bin', 'node'), { dereference: true });
  return { name, layer, environment: {}, user: 'root', directory: '/', volumes: [], entrypoint: [], command: [], healthcheck: [] };
}

async function executeInstruction(word: string, rest: string, stage: Stage, stages: readonly Stage[], folder: string): Promise<void> {
  switch (word) {
    case 'WORKDIR':
      stage.directory = rest;
      mkdirSync(join(stage.layer, rest), { recursive: true });
      return;
    case 'COPY':
      return copy(rest, stage, stages);
    case 'RUN':
      return runStep(rest, stage, folder);
    case 'ENV': {
      const [, name, value] = /^([A-Z_]+)=(.*)$/.exec(rest)!;
      stage.environment[name!] = value!;
      return;
    }
    case 'USER':
      stage.user = rest;
      return;
    case 'VOLUME':
      stage.volumes.push(rest);
      return;
    case 'ENTRYPOINT':
      stage.entrypoint = JSON.parse(rest) as string[];
      return;
    case 'CMD':
      stage.command = JSON.parse(rest) as string[];
      return;
    case 'HEALTHCHECK':
      stage.healthcheck = JSON.parse(rest.slice(rest.indexOf('CMD ') + 4)) as string[];
      return;
    case 'EXPOSE':
    case 'STOPSIGNAL':
      return;
    default:
      throw new Error(`${word} ${rest}: the tests do not support this Dockerfile step`);
  }
}

function copy(rest: string, stage: Stage, stages: readonly Stage[]): void {
  const [, from, files] = /^(?:--from=(\S+) )?(.*)$/.exec(rest)!;
  const names = files!.split(' ');
  const target = names.pop()!;
  const source = from === undefined ? root : stages.find(({ name }) => name === from)!.layer;
  const into = join(stage.layer, target.startsWith('/') ? target : join(stage.directory, target));
  const isFolder = target.endsWith('/') || target.endsWith('.');
  for (const name of names) {
    const path = join(source, name);
    if (!existsSync(path)) throw new Error(`COPY ${rest}: ${name} does not exist`);
    const to = isFolder && name !== '.' ? join(into, basename(name)) : into;
    mkdirSync(dirname(to), { recursive: true });
    cpSync(path, to, { recursive: true, filter: (file) => from !== undefined || isInContext(relative(root, file)) });
  }
}

/** Returns false if .dockerignore excludes a path. The last line that matches the path or one of its parents decides. */
function isInContext(path: string): boolean {
  if (path === '') return true;
  let isIn = true;
  for (const line of readFileSync(join(root, '.dockerignore'), 'utf8').split('\n')) {
    const [, no, pattern = ''] = /^(!?)(.*)$/.exec(line.trim())!;
    if (pattern === '') continue;
    const isMatch = pattern === '**' || path === pattern || path.startsWith(`${pattern}/`);
    // A line such as `!folder/file` includes the file, so the folder must be included too.
    if (isMatch || (no === '!' && pattern.startsWith(`${path}/`))) isIn = no === '!';
  }
  return isIn;
}

async function runStep(command: string, stage: Stage, folder: string): Promise<void> {
  const stageFolder = dirname(stage.layer);
  const merged = await mountOver(stageFolder);
  try {
    const env = { ...stage.environment, PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' };
    await runSuccessfully('chroot', [merged, '/bin/sh', '-ec', `cd ${stage.directory}; ${command}`], { env, timeoutMs: 300_000 });
  } finally {
    await unmount(stageFolder);
    rmSync(join(folder, 'work'), { recursive: true, force: true });
  }
}
