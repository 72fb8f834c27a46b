import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, delimiter, dirname, join } from 'node:path';
import { expect } from 'vitest';
import { programVersion } from '#platform';
import { mainArtifact } from '../../../packaging/maven-artifacts.ts';
import { cacheDirectory } from '../../compatibility/clients/installed.ts';
import { installationOf } from '../../support/installed-program.ts';
import { run } from '../../support/processes.ts';
import { buildToolOptions, repository } from './repository.ts';

/** The first build downloads Spring. */
export const buildTimeoutMs = 900_000;
const maxShownCharacters = 12_000;

export type BuildTool = 'Maven' | 'Gradle';

export interface Build {
  readonly code: number | null;
  readonly output: string;
  /** The classes with tests that have run, without their packages. */
  readonly classes: Readonly<Record<string, 'passed' | 'failed'>>;
}

/** A temporary directory in which Java's tools run without Node.js on the PATH, and with an empty cache for the module. */
export class JavaProject implements Disposable {
  readonly #temporary = mkdtempSync(join(tmpdir(), 'kafka-lite java-'));
  readonly directory = join(this.#temporary, 'project');
  readonly cache = join(this.#temporary, 'cache');
  readonly env: NodeJS.ProcessEnv = {
    PATH: linkProgramsExceptNode(join(this.#temporary, 'bin')),
    KAFKA_LITE_CACHE: this.cache,
    KAFKA_LITE_NODE: undefined,
    KAFKA_FAULT: undefined,
    MAVEN_OPTS: buildToolOptions,
    GRADLE_USER_HOME: join(cacheDirectory, 'gradle-home'),
  };

  /** @param source a Maven project to copy. The copy depends on the current version of the module */
  constructor(source?: string) {
    mkdirSync(this.directory);
    if (source === undefined) return;
    cpSync(source, this.directory, { recursive: true, filter: (path) => basename(path) !== 'target' });
    this.write('pom.xml', this.read('pom.xml').replace(versionOf(mainArtifact), programVersion()));
  }

  read(file: string): string {
    return readFileSync(join(this.directory, file), 'utf8');
  }

  write(file: string, text: string): void {
    mkdirSync(dirname(join(this.directory, file)), { recursive: true });
    writeFileSync(join(this.directory, file), text);
  }

  /** Replaces the first match, which must exist. */
  replace(file: string, pattern: string | RegExp, replacement: string): void {
    expect(this.read(file)).toMatch(pattern);
    this.write(file, this.read(file).replace(pattern, replacement));
  }

  useSpringBoot(version: string): void {
    this.replace('pom.xml', versionOf('spring-boot-starter-parent'), version);
    // Turn off the profile with the dependencies that only Spring Boot 4 has.
    if (version.startsWith('3.')) this.write('.mvn/maven.config', '-Dboot3');
  }

  async run(program: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<Omit<Build, 'classes'>> {
    const { code, stdout, stderr } = await run(program, args, {
      cwd: this.directory,
      env: { ...this.env, ...env },
      timeoutMs: buildTimeoutMs,
    });
    return { code, output: stdout + stderr };
  }

  maven(args: readonly string[], env?: NodeJS.ProcessEnv): Promise<Omit<Build, 'classes'>> {
    return this.run('mvn', ['--batch-mode', '--no-transfer-progress', `-Dmaven.repo.local=${repository}`, ...args], env);
  }

  /** Runs `mvn test` or `gradle test`. */
  async test(tool: BuildTool, args: readonly string[] = [], env?: NodeJS.ProcessEnv): Promise<Build> {
    const findReports = () => globSync('{target,build}/**/TEST-*.xml', { cwd: this.directory });
    for (const report of findReports()) rmSync(join(this.directory, report));
    const result = await (tool === 'Maven'
      ? this.maven(['test', ...args], env)
      : this.run('gradle', ['--no-daemon', '--console=plain', `-Dmaven.repo.local=${repository}`, 'test', ...args], env));
    const classes = findReports().flatMap((report) => {
      const text = this.read(report);
      const name = basename(report, '.xml').split(/[-.]/).at(-1)!;
      return text.includes('<testcase ') ? [[name, /<(failure|error)[ >]/.test(text) ? 'failed' : 'passed'] as const] : [];
    });
    return { ...result, classes: Object.fromEntries(classes) };
  }

  [Symbol.dispose](): void {
    rmSync(this.#temporary, { recursive: true, force: true });
  }
}

/** Expects that a build has run tests, and that all have passed. */
export function expectPassed(build: Build): void {
  expect(build.code, endOf(build)).toBe(0);
  expect(new Set(Object.values(build.classes)), endOf(build)).toEqual(new Set(['passed']));
}

/** The end of the output, where the build tools list the failures. */
export function endOf({ output }: Pick<Build, 'output'>): string {
  return output.slice(-maxShownCharacters);
}

function versionOf(artifactId: string): RegExp {
  return new RegExp(`(?<=<artifactId>${artifactId}</artifactId>\\s*<version>)[^<]+`);
}

/** Links each program instead of filtering the PATH, because Node.js may share /usr/bin with the programs that Maven needs. */
function linkProgramsExceptNode(directory: string): string {
  const folders = process.env['PATH']!.split(delimiter).filter(existsSync);
  const programs = new Map(folders.toReversed().flatMap((folder) => readdirSync(folder).map((name) => [name, join(folder, name)])));
  const gradle = join(installationOf('gradle'), 'bin', 'gradle');
  if (existsSync(gradle)) programs.set('gradle', gradle);
  mkdirSync(directory);
  for (const [name, path] of programs) if (!/^node(js)?$/.test(name)) symlinkSync(path, join(directory, name));
  return directory;
}
