/** Vitest global setup of the arm64 campaign. Builds the package, the wheel and the jars, and installs them for arm64. */
import { existsSync, globSync, mkdirSync, mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import type { TestProject } from 'vitest/node';
import manifest from '../../../package.json' with { type: 'json' };
import { findPython } from '../../../packaging/find-python.ts';
import { mainArtifact, nodeArtifact } from '../../../packaging/maven-artifacts.ts';
import { installationOf } from '../../support/installed-program.ts';
import { runSuccessfully } from '../../support/processes.ts';
import { buildModule, root } from '../java/repository.ts';
import { pack } from '../package/pack.ts';

interface Installations {
  /** A temporary folder, which contains the others. */
  readonly folder: string;
  /** A project whose node_modules has the package. */
  readonly npmProject: string;
  /** The folder with the wheel and its dependencies. */
  readonly pythonPath: string;
  /** The jars, and the class RoundTrip. */
  readonly classPath: string;
}

declare module 'vitest' {
  export interface ProvidedContext {
    arm64: Installations;
  }
}

const timeoutMs = 600_000;

export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  if (!existsSync(join(installationOf('arm64'), '.installed')))
    throw new Error('QEMU is not installed. Run npm run test:install -- arm64.');
  const folder = mkdtempSync(join(tmpdir(), 'kafka-lite-arm64-'));
  const remove = () => rm(folder, { recursive: true, force: true });
  try {
    const [npmProject, pythonPath, classPath] = [await installPackage(folder), await installWheel(folder), await installJars(folder)];
    project.provide('arm64', { folder, npmProject, pythonPath, classPath });
  } catch (error) {
    await remove();
    throw error;
  }
  return remove;
}

async function installPackage(folder: string): Promise<string> {
  const project = join(folder, 'npm');
  mkdirSync(project);
  const flags = ['--cpu=arm64', '--prefix', project, '--ignore-scripts', '--no-audit', '--no-fund'];
  await runSuccessfully('npm', ['install', ...flags, await pack(folder)], { cwd: project, timeoutMs });
  return project;
}

async function installWheel(folder: string): Promise<string> {
  const target = join(folder, 'python');
  await runSuccessfully(process.execPath, [join(root, 'packaging', 'build-wheel.ts'), folder], { timeoutMs });
  const flags = ['--platform=manylinux_2_28_aarch64', '--only-binary=:all:', '--no-compile', `--target=${target}`];
  await runSuccessfully(findPython(), ['-m', 'pip', 'install', '--quiet', ...flags, ...globSync(join(folder, '*.whl'))], { timeoutMs });
  return target;
}

async function installJars(folder: string): Promise<string> {
  const [repository, classes] = [join(folder, 'maven'), join(folder, 'classes')];
  await buildModule(repository, 'linux-arm64');
  const names = [`${mainArtifact}-${manifest.version}.jar`, `${nodeArtifact}-${manifest.version}-linux-arm64.jar`];
  const jars = names.flatMap((name) => globSync(join(repository, '**', name)));
  const classPath = [classes, ...jars].join(delimiter);
  const source = join(import.meta.dirname, '..', 'java', 'RoundTrip.java');
  await runSuccessfully('javac', ['--release', '25', '-cp', classPath, '-d', classes, source], { timeoutMs });
  return classPath;
}
