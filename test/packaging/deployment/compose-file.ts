import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { codeBlocksOf } from '../../support/pages.ts';
import { runSuccessfully } from '../../support/processes.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const cacheDirectory = join(import.meta.dirname, '.cache');

/** The parts of a Compose service that the tests check. */
export interface Service {
  readonly hostname?: string;
  readonly image?: string;
  readonly build?: string;
  readonly command?: string;
  readonly ports?: readonly string[];
  readonly volumes?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
}

export interface ComposeFile {
  readonly services: Readonly<Record<string, Service>>;
  readonly volumes: Readonly<Record<string, unknown>>;
}

/** Reads compose.yaml and resolves its merge keys. */
export function readCompose(): Promise<ComposeFile> {
  return parseCompose(readFileSync(join(root, 'compose.yaml'), 'utf8'));
}

export async function parseCompose(text: string): Promise<ComposeFile> {
  const { parse } = await tool<{ parse(text: string, options: object): ComposeFile }>('yaml', 'dist/index.js');
  return parse(text, { merge: true });
}

/** Reads the Compose file in docs/migration.md. */
export function migratedCompose(): string {
  const [block, ...others] = codeBlocksOf('docs/migration.md').filter(
    ({ note }) => note === 'run by test/packaging/deployment/namespaces.test.ts',
  );
  if (block === undefined || others.length > 0)
    throw new Error('docs/migration.md must contain exactly one Compose file for the deployment tests');
  return block.code;
}

/** A Compose file as docker compose interprets it, with all default values and absolute paths. */
export interface Project {
  readonly services: Readonly<Record<string, ProjectService>>;
}

export interface ProjectService {
  readonly environment?: Readonly<Record<string, string>>;
  readonly build?: { readonly context: string; readonly dockerfile: string };
  readonly ports?: readonly { readonly host_ip?: string; readonly published: string; readonly target: number }[];
  readonly volumes?: readonly { readonly type: string; readonly source: string; readonly target: string; readonly read_only?: boolean }[];
}

export const hasGo = spawnSync('go', ['version']).status === 0;

/** Builds a program that parses Compose files with compose-go, the library of docker compose. @returns its path */
export async function buildComposeReader(folder: string): Promise<string> {
  const program = join(folder, 'read-compose');
  await runSuccessfully('go', ['build', '-o', program, '.'], { cwd: join(import.meta.dirname, 'compose-go'), timeoutMs: 300_000 });
  return program;
}

async function tool<T>(name: string, file: string): Promise<T> {
  await install();
  const module = (await import(pathToFileURL(join(cacheDirectory, 'node_modules', name, file)).href)) as { default: T };
  return module.default;
}

async function install(): Promise<void> {
  if (existsSync(join(cacheDirectory, 'node_modules', 'yaml'))) return;
  mkdirSync(cacheDirectory, { recursive: true });
  writeFileSync(join(cacheDirectory, 'package.json'), '{"private":true}');
  const flags = ['--ignore-scripts', '--no-audit', '--no-fund', '--no-save'];
  await runSuccessfully('npm', ['install', ...flags, 'yaml@2.8.1'], { cwd: cacheDirectory, timeoutMs: 120_000 });
}
