import { spawn } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  globSync,
  lchownSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, delimiter, dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { programVersion } from '#platform';
import { licenseFile } from '../../../packaging/licenses.ts';
import { groupId, localPlatform, mainArtifact, nodeArtifact } from '../../../packaging/maven-artifacts.ts';
import { expectAwsRolesToWork } from '../../support/fake-aws.ts';
import { collectOutput, run, runSuccessfully } from '../../support/processes.ts';
import { canMakeNamespaces } from '../deployment/wanted.ts';
import { JavaProject } from './project.ts';
import { ownArtifacts } from './repository.ts';

const version = programVersion();
const mainJar = join(ownArtifacts, mainArtifact, version, `${mainArtifact}-${version}.jar`);
const nodeJar = join(ownArtifacts, nodeArtifact, version, `${nodeArtifact}-${version}-${localPlatform}.jar`);
const roundTrip = (...jars: string[]) => ['-cp', jars.join(delimiter), join(import.meta.dirname, 'RoundTrip.java')];
const success = { code: 0, output: expect.stringMatching(/^read tea from process \d+\n$/) };
const readMainPom = () => readFileSync(mainJar.replace(/jar$/, 'pom'), 'utf8');

async function readEntry(jar: string, name: string): Promise<string> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kafka-lite-jar-'));
  await runSuccessfully('jar', ['--extract', '--file', jar, name], { cwd: folder.path });
  return readFileSync(join(folder.path, name), 'utf8');
}

describe('a Java program with only the jars of the module', { timeout: 120_000 }, () => {
  test('leaves no process behind after kill -9', async () => {
    using project = new JavaProject();
    const java = spawn('java', roundTrip(mainJar, nodeJar), {
      env: { ...process.env, ...project.env },
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    onTestFinished(() => void java.kill('SIGKILL'));
    const output = collectOutput(java, 'stdout');
    await expect.poll(output, { timeout: 90_000 }).toEqual(success.output);
    const pid = /\d+/.exec(output())![0];
    // A zombie has ended. It stays in a container whose first process does not reap orphans.
    const isRunning = async () => /^\s*[^Z\s]/.test((await run('ps', ['-o', 'stat=', '-p', pid])).stdout);
    expect(await isRunning()).toBe(true);

    java.kill('SIGKILL');

    await expect.poll(isRunning).toBe(false);
  });

  test('works in four JVMs that start together with an empty cache, and leaves one copy there', async () => {
    using project = new JavaProject();

    const results = await Promise.all(Array.from({ length: 4 }, () => project.run('java', roundTrip(mainJar, nodeJar))));

    expect(results).toEqual([success, success, success, success]);
    const files = globSync('*/*', { cwd: project.cache }).map((file) => basename(file));
    expect(files.filter((name) => name !== 'lock').sort()).toEqual(['main.cjs', 'node']);
  });

  test('asks for KAFKA_LITE_NODE on an unsupported platform, and works with it', async () => {
    using project = new JavaProject();
    const args = ['-Dos.arch=riscv64', ...roundTrip(mainJar, nodeJar)];

    expect(await project.run('java', args)).toEqual({
      code: 1,
      output: expect.stringMatching(/has no Node\.js for \w+-riscv64\. .*KAFKA_LITE_NODE/),
    });
    expect(await project.run('java', args, { KAFKA_LITE_NODE: process.execPath })).toEqual(success);
  });

  test('names the line for Gradle if the jar with Node.js is missing', async () => {
    using project = new JavaProject();

    expect(await project.run('java', roundTrip(mainJar))).toEqual({
      code: 1,
      output: expect.stringContaining(`testRuntimeOnly("${groupId}:${nodeArtifact}:${version}:${localPlatform}")`),
    });
  });
});

test("the jar has classes only in the module's package, so it cannot conflict with a user's libraries", async () => {
  const classes = (await runSuccessfully('jar', ['--list', '--file', mainJar])).split('\n').filter((name) => name.endsWith('.class'));

  expect(classes).toContain('io/github/kafkalitecluster/TestCluster.class');
  expect(classes.filter((name) => !name.startsWith('io/github/kafkalitecluster/'))).toEqual([]);
});

test("the broker in the jar gets credentials from AWS's providers", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kafka-lite-jar-'));
  const program = 'io/github/kafkalitecluster/program/main.cjs';
  await runSuccessfully('jar', ['--extract', '--file', mainJar, program], { cwd: folder.path });

  await expectAwsRolesToWork([process.execPath, join(folder.path, program)]);
});

test('the jar has the notices about Gson and the trademark', async () => {
  expect(await readEntry(mainJar, 'META-INF/NOTICE')).toMatch(/contains Gson.*trademarks of The Apache/s);
});

test("the sources jar says where the broker's source is", async () => {
  const text = await readEntry(mainJar.replace(/\.jar$/, '-sources.jar'), 'META-INF/BROKER-SOURCE.txt');

  expect(/https:\S+/.exec(text)?.[0]).toBe(`${/<url>([^<]+)/.exec(readMainPom())![1]}/tree/v${version}/src`);
});

test('the POM names the license of every library in the broker', async () => {
  const named = Array.from(readMainPom().matchAll(/<license>\s*<name>([^<]+)/g), ([, name]) => name);
  const headings = (await readEntry(mainJar, `META-INF/${licenseFile}`)).match(/^## \S+ - \d.*/gm)!;

  const isNamed = (heading: string) => {
    const choices = (/\(+(.*?)\)/.exec(heading)?.[1] ?? 'unknown').split(' OR ');
    return choices.some((choice) => choice.split(' AND ').every((license) => named.includes(license)));
  };
  expect(
    headings.filter((heading) => !isNamed(heading)),
    'add these licenses to java/pom.xml',
  ).toEqual([]);
});

test('the POMs name no artifact of another project', () => {
  const poms = globSync('**/*.pom', { cwd: ownArtifacts }).map((file) => readFileSync(join(ownArtifacts, file), 'utf8'));

  expect(new Set(poms.flatMap((text) => text.match(/(?<=<groupId>)[^<]+/g)))).toEqual(new Set([groupId]));
});

describe('the cache of the programs', { timeout: 120_000 }, () => {
  /** A uid without a passwd entry, as in many containers. */
  const stranger = 54_321;
  const refusal = (path: string, reason: string) => ({
    code: 1,
    output: expect.stringContaining(`from ${path}, because ${reason}. Set the environment variable KAFKA_LITE_CACHE`),
  });
  const runJava = (project: JavaProject) => project.run('java', roundTrip(mainJar, nodeJar));
  const runAfter = (project: JavaProject, script: string, before: string[] = []) => {
    const [program, ...args] = [...before, 'sh', '-ec', `${script}; exec java "$@"`, 'sh', ...roundTrip(mainJar, nodeJar)];
    return project.run(program!, args);
  };
  const cachedNode = ({ cache }: JavaProject) => join(cache, globSync('*/node', { cwd: cache })[0]!);

  /** Runs copies of the files, because another user may be unable to read the repository. */
  function runAsStranger(project: JavaProject, options: string[], env?: NodeJS.ProcessEnv) {
    const files = [mainJar, nodeJar, join(import.meta.dirname, 'RoundTrip.java')];
    for (const file of files) copyFileSync(file, join(project.directory, basename(file)));
    chmodSync(dirname(project.directory), 0o755);
    const user = [`--reuid=${stranger}`, `--regid=${stranger}`, '--clear-groups'];
    return project.run('setpriv', [...user, 'java', ...options, '-cp', '*', 'RoundTrip.java'], env);
  }

  test('works with umask 002, and is refused once others can write to a part of it', async () => {
    using project = new JavaProject();
    expect(await runAfter(project, 'umask 002; mkdir "$KAFKA_LITE_CACHE"')).toEqual(success);
    const node = cachedNode(project);

    for (const [path, mode] of [
      [node, 0o775],
      [dirname(node), 0o775],
      [project.cache, 0o757],
    ] as const) {
      chmodSync(path, mode);
      expect(await runJava(project)).toEqual(refusal(path, 'other users can write to it'));
      chmodSync(path, 0o755);
    }
  });

  test('works after a restore that has lost the permission to execute', async () => {
    using project = new JavaProject();
    await runJava(project);

    chmodSync(cachedNode(project), 0o644);

    expect(await runJava(project)).toEqual(success);
  });

  test.runIf(canMakeNamespaces)('is refused if another user owns a part of it, or a link to it', async () => {
    using project = new JavaProject();
    await runJava(project);
    const node = cachedNode(project);
    const moved = join(project.directory, 'moved');
    renameSync(project.cache, moved);
    symlinkSync(moved, project.cache);

    for (const [owned, named] of [
      [node, node],
      [dirname(node), dirname(node)],
      [moved, project.cache],
      [project.cache, project.cache],
    ] as const) {
      lchownSync(owned, stranger, stranger);
      expect(await runJava(project)).toEqual(refusal(named, `it belongs to another user (uid ${stranger})`));
      lchownSync(owned, 0, 0);
    }
  });

  test.runIf(canMakeNamespaces)('serves another user if root has prepared it in a read-only home', async () => {
    using project = new JavaProject();
    // The temporary directory is read-only too, so only the prepared cache can work.
    const options = [`-Duser.home=${project.directory}`, `-Djava.io.tmpdir=${project.directory}`];
    await project.run('java', [...options, ...roundTrip(mainJar, nodeJar)], { KAFKA_LITE_CACHE: undefined });

    expect(await runAsStranger(project, options, { KAFKA_LITE_CACHE: undefined })).toEqual(success);
  });

  test.runIf(canMakeNamespaces).each([
    { home: 'no home', options: [] },
    { home: 'a read-only home', options: ['-Duser.home=/'] },
  ])('is a private temporary directory for a user with $home', async ({ options }) => {
    using project = new JavaProject();
    const temporary = join(project.directory, 'tmp');
    mkdirSync(temporary);
    chmodSync(temporary, 0o1777);

    const result = await runAsStranger(project, [...options, `-Djava.io.tmpdir=${temporary}`], { KAFKA_LITE_CACHE: undefined });

    expect(result).toEqual(success);
    expect(readdirSync(temporary)).toEqual([`kafka-lite-cluster-${stranger}`]);
    expect(statSync(join(temporary, `kafka-lite-cluster-${stranger}`)).mode & 0o777).toBe(0o700);
  });

  test.runIf(canMakeNamespaces)('names noexec and KAFKA_LITE_CACHE if it cannot execute programs', async () => {
    using project = new JavaProject();
    mkdirSync(project.cache);

    const result = await runAfter(project, 'mount -t tmpfs -o noexec tmpfs "$KAFKA_LITE_CACHE"', ['unshare', '--mount']);

    expect(result).toEqual({ code: 1, output: expect.stringMatching(/Cannot execute .*noexec.*KAFKA_LITE_CACHE/) });
  });
});
