/**
 * Builds the Java module: `npm run maven [-- DIRECTORY]` writes its artifacts into a Maven repository, by default the local one in
 * ~/.m2. It needs Maven and a JDK. The artifacts contain Node.js for this platform, or with `--all-platforms` for all of them.
 */
import { createHash } from 'node:crypto';
import { appendFileSync, copyFileSync, cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { spawnSync } from 'cross-spawn';
import { bundle, root } from './bundle.ts';
import { licenseFile } from './licenses.ts';
import { describePoms, groupId, mainArtifact, nodeArtifact, type Platform, platforms } from './maven-artifacts.ts';

/** The folder of the Java package, in which Program.java looks for its resources. */
const packageFolder = join('io', 'github', 'kafkalitecluster');
/** The software that provides each program. */
const requirements = { mvn: 'Maven and a JDK, version 17 or later', jar: 'a JDK, version 17 or later', npm: 'npm' };

const { values, positionals } = parseArgs({ options: { 'all-platforms': { type: 'boolean' } }, allowPositionals: true });
const repository = resolve(positionals[0] ?? join(homedir(), '.m2', 'repository'));
const { version, devDependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  version: string;
  devDependencies: { node: string };
};
const isThisMachine = ({ runsOn }: Platform) => runsOn === `${process.platform} ${process.arch}`;
const included = values['all-platforms'] ? platforms : platforms.filter(isThisMachine);
const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: name } = process.env;

const temporary = mkdtempSync(join(tmpdir(), 'kafka-lite-maven-'));
try {
  const files = [...(await buildModule()), ...buildNodeJars()];
  for (const [artifactId, text] of describePoms({ version, platforms: included, url: server && name && `${server}/${name}` }))
    files.push({ artifactId, suffix: '.pom', file: write(join(temporary, `${artifactId}.pom`), text) });
  const folderOf = (artifactId: string) => join(repository, ...groupId.split('.'), artifactId, version);
  for (const { artifactId } of files) rmSync(folderOf(artifactId), { recursive: true, force: true });
  for (const { artifactId, suffix, file } of files)
    writeWithHashes(join(folderOf(artifactId), `${artifactId}-${version}${suffix}`), readFileSync(file), ['md5', 'sha1']);
  console.log(`${groupId}:${mainArtifact}:${version} is in ${repository}`);
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
} finally {
  rmSync(temporary, { recursive: true, force: true });
}

interface ArtifactFile {
  readonly artifactId: string;
  /** The classifier and the extension, such as `-sources.jar`. */
  readonly suffix: string;
  readonly file: string;
}

async function buildModule(): Promise<ArtifactFile[]> {
  const project = join(temporary, 'module');
  const resources = join(project, 'src', 'main', 'resources');
  const program = join(resources, packageFolder, 'program');
  const bundled = join(temporary, 'bundle');
  for (const part of ['pom.xml', 'src']) cpSync(join(root, 'java', part), join(project, part), { recursive: true });
  await bundle({ main: 'src/main.ts' }, bundled, { isOneFile: true });
  writeWithHashes(join(program, 'main.cjs'), readFileSync(join(bundled, 'main.cjs')), ['sha256']);
  write(join(program, 'node-artifacts.txt'), included.map((each) => `${groupId}:${nodeArtifact}:${version}:${each.name}\n`).join(''));
  copyFileSync(join(root, 'LICENSE'), join(resources, 'META-INF', 'LICENSE'));
  // The module's own NOTICE is about Gson.
  appendFileSync(join(resources, 'META-INF', 'NOTICE'), `\n${readFileSync(join(root, 'NOTICE'), 'utf8')}`);
  copyFileSync(join(bundled, licenseFile), join(resources, 'META-INF', licenseFile));
  run('mvn', ['--batch-mode', '--quiet', 'package'], project);
  run('jar', ['--create', '--file', join(project, 'target', 'module-sources.jar'), '.'], join(project, 'src', 'main', 'java'));
  return ['.jar', '-sources.jar', '-javadoc.jar'].map((suffix) => ({
    artifactId: mainArtifact,
    suffix,
    file: join(project, 'target', `module${suffix}`),
  }));
}

function buildNodeJars(): ArtifactFile[] {
  const installed = join(root, 'node_modules', 'node', 'node_modules');
  const sources = included.map((platform) => (isThisMachine(platform) ? join(installed, platform.nodePackage) : download(platform)));
  // Share one license, because the packages for Windows have none. A local build on Windows goes without it.
  const license = sources.map((source) => join(source, 'LICENSE')).find(existsSync);
  return included.map((platform, index) => buildNodeJar(platform, sources[index]!, license));
}

function buildNodeJar(platform: Platform, source: string, license: string | undefined): ArtifactFile {
  const content = join(temporary, platform.name);
  const file = `${content}.jar`;
  const { bin } = JSON.parse(readFileSync(join(source, 'package.json'), 'utf8')) as { bin: { node: string } };
  writeWithHashes(join(content, packageFolder, 'node', platform.name, basename(bin.node)), readFileSync(join(source, bin.node)), [
    'sha256',
  ]);
  if (license !== undefined) write(join(content, 'META-INF', 'LICENSE'), readFileSync(license));
  run('jar', ['--create', '--file', file, '.'], content);
  return { artifactId: nodeArtifact, suffix: `-${platform.name}.jar`, file };
}

/** Installs the Node.js of another platform. @returns the folder of its package */
function download({ nodePackage }: Platform): string {
  const prefix = join(temporary, nodePackage);
  const flags = ['--force', '--ignore-scripts', '--no-bin-links', '--no-audit', '--no-fund', '--loglevel=error'];
  run('npm', ['install', '--prefix', prefix, ...flags, `${nodePackage}@${devDependencies.node}`], temporary);
  return join(prefix, 'node_modules', nodePackage);
}

function write(file: string, content: string | Buffer): string {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, content);
  return file;
}

function writeWithHashes(file: string, content: Buffer, algorithms: readonly string[]): void {
  write(file, content);
  for (const algorithm of algorithms) write(`${file}.${algorithm}`, createHash(algorithm).update(content).digest('hex'));
}

function run(program: keyof typeof requirements, args: readonly string[], cwd: string): void {
  const { status, error } = spawnSync(program, [...args], { cwd, stdio: 'inherit' });
  if (error) throw new Error(`Cannot run ${program}: ${error.message}. Install ${requirements[program]}.`);
  if (status !== 0) throw new Error(`${program} ${args.join(' ')} failed with exit code ${status}.`);
}
