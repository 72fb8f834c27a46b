/**
 * Writes the files that the jars of the Java module contain besides classes. The POMs in java/ run it, and Program.java reads the files.
 * `node packaging/maven-resources.ts broker|node local|all|PLATFORM DIRECTORY [URL]` writes the broker or Node.js for these platforms.
 * URL is the web address of the Git repository.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { installEmbeddedNode } from './embedded-node.ts';
import { licenseFile } from './licenses.ts';
import { groupId, localPlatform, nodeArtifact, nodePackages } from './maven-artifacts.ts';

const root = join(import.meta.dirname, '..');
const packageFolder = 'io/github/kafkalitecluster';
const [part, scope, directory, url] = process.argv.slice(2) as [string, string, string, string?];
const platforms = Object.keys(nodePackages).filter(
  (platform) => scope === 'all' || platform === (scope === 'local' ? localPlatform : scope),
);
if (platforms.length === 0 && scope !== 'local')
  throw new Error(`There is no platform "${scope}". Use one of ${Object.keys(nodePackages).join(', ')}.`);
const { version } = JSON.parse(read(root, 'package.json')) as { version: string };

using temporary = mkdtempDisposableSync(join(tmpdir(), 'kafka-lite-maven-'));
if (part === 'broker') await writeBroker();
else for (const platform of platforms) writeNode(platform);

async function writeBroker(): Promise<void> {
  // Load Vite only here, because that takes longer than to copy Node.js.
  const { bundle } = await import('./bundle.ts');
  await bundle({ main: 'src/main.ts' }, temporary.path, { isOneFile: true });
  copyWithHash(join(temporary.path, 'main.cjs'), 'program');
  write(`${packageFolder}/program/node-artifacts.txt`, platforms.map((each) => `${groupId}:${nodeArtifact}:${version}:${each}\n`).join(''));
  write('META-INF/BROKER-SOURCE.txt', `The broker, program/main.cjs, is built from the TypeScript in ${url}/tree/v${version}/src\n`);
  write('META-INF/LICENSE', read(root, 'LICENSE'));
  // The module's own NOTICE is about Gson.
  write('META-INF/NOTICE', `${read(root, 'java/src/main/resources/META-INF/NOTICE')}\n${read(root, 'NOTICE')}`);
  write(`META-INF/${licenseFile}`, read(temporary.path, licenseFile));
}

function writeNode(platform: string): void {
  const { folder: source, program } = installEmbeddedNode(platform);
  copyWithHash(program, `node/${platform}`);
  // The jars share one license, because the packages for Windows have none. A local build on Windows goes without it.
  if (existsSync(join(source, 'LICENSE'))) write('META-INF/LICENSE', read(source, 'LICENSE'));
}

function copyWithHash(file: string, folder: string): void {
  const content = readFileSync(file);
  const path = `${packageFolder}/${folder}/${basename(file)}`;
  write(path, content);
  write(`${path}.sha256`, createHash('sha256').update(content).digest('hex'));
}

function read(folder: string, path: string): string {
  return readFileSync(join(folder, path), 'utf8');
}

function write(path: string, content: string | Buffer): void {
  mkdirSync(dirname(join(directory, path)), { recursive: true });
  writeFileSync(join(directory, path), content);
}
