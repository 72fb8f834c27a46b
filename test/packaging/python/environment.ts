import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { findPython } from '../../../packaging/find-python.ts';
import { type ProgramResult, run, runSuccessfully } from '../../support/processes.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const isWindows = process.platform === 'win32';
const timeoutMs = 300_000;

/** A new virtual environment with the wheel of this repository. Its PATH has no other programs, so no Node.js. */
export interface PythonEnvironment extends Disposable {
  /** An empty directory, and the default working directory. */
  readonly directory: string;
  readonly wheelName: string;
  /** The full path of a program of the environment. */
  pathOf(program: string): string;
  run(program: string, args: readonly string[], cwd?: string): Promise<ProgramResult>;
}

/** Builds the wheel as `npm run wheel` does, and installs it. @param pipArgs names more packages to install */
export async function installWheel(pipArgs: readonly string[] = []): Promise<PythonEnvironment> {
  const temporary = mkdtempSync(join(tmpdir(), 'kafka-lite python-'));
  const remove = () => rmSync(temporary, { recursive: true, force: true });
  const directory = join(temporary, 'project');
  const programs = join(temporary, 'venv', isWindows ? 'Scripts' : 'bin');
  const pathOf = (program: string) => join(programs, program);
  const env = { PATH: programs };
  let wheel: string;
  try {
    mkdirSync(directory);
    await runSuccessfully(findPython(), ['-m', 'venv', join(temporary, 'venv')]);
    const build = [join(root, 'packaging', 'build-wheel.ts'), temporary];
    const printed = await runSuccessfully(process.execPath, build, { env: { PYTHON: pathOf('python') }, timeoutMs });
    wheel = printed.trim().split('\n').at(-1)!;
    await runSuccessfully(pathOf('python'), ['-m', 'pip', 'install', '--quiet', '--no-compile', wheel, ...pipArgs], { env, timeoutMs });
  } catch (error) {
    remove();
    throw error;
  }
  return {
    directory,
    wheelName: basename(wheel),
    pathOf,
    run: (program, args, cwd = directory) => run(pathOf(program), args, { env, cwd, timeoutMs }),
    [Symbol.dispose]: remove,
  };
}
