import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { runSuccessfully } from '../../../support/processes.ts';
import { cacheDirectory } from '../installed.ts';
import { javaOptions, type Program } from '../programs.ts';
import { type Client, isIn, type Source } from './clients.ts';

const pythons = { old: '3.6', current: '3.11' };
/** A logger that works with every version of the Java client. */
const javaLogger = ['org.slf4j:slf4j-api:1.7.36', 'org.slf4j:slf4j-simple:1.7.36'];

/** The files and commands that fill one folder of the cache. */
interface Recipe {
  readonly files?: Readonly<Record<string, string>>;
  readonly commands: readonly (readonly [string, ...string[]])[];
}

/**
 * Installs one version of a client into .cache/versions/, unless it is already there.
 * @returns the client's program from programs/, linked with that version
 * @throws with the output of the package manager or compiler
 */
export async function install({ id, source, versions }: Client, version: string): Promise<Program> {
  const folder = `${id}-${version}`;
  const path = join(import.meta.dirname, 'programs', source.program);
  const code = readFileSync(path, 'utf8');
  const client = `${id} ${version}`;
  switch (source.registry) {
    case 'npm': {
      const directory = await installOnce(folder, {
        files: { 'package.json': JSON.stringify({ type: 'module', dependencies: { [source.name]: version } }), 'main.ts': code },
        commands: [['npm', 'install', '--ignore-scripts', '--no-audit', '--no-fund']],
      });
      return { client, command: process.execPath, before: [join(directory, 'main.ts')] };
    }
    case 'pypi': {
      const python = await installPython(isIn(version, source.needsOldPython) ? pythons.old : pythons.current);
      const directory = await installOnce(folder, {
        files: { 'main.py': code },
        commands: [[python, '-m', 'pip', 'install', '--prefer-binary', '--no-compile', '--target=.', `${source.name}==${version}`]],
      });
      return { client, command: python, before: ['-u', join(directory, 'main.py')] };
    }
    case 'maven': {
      const jars = await installJars(id, source.name, version);
      const newestJars = await installJars(id, source.name, versions.at(-1)!);
      const classes = await installOnce(`${id}-program`, {
        files: { [source.program]: code },
        commands: [['javac', '-cp', newestJars, source.program]],
      });
      return { client, command: 'java', before: [...javaOptions, '-cp', classes + delimiter + jars, source.program.replace('.java', '')] };
    }
    case 'go':
      return { client, command: join(await installOnce(folder, goRecipe(source, version, code)), 'main'), before: [] };
  }
}

/** Compiles a program of ../java/ with one version of the Java client, unless that is already done. */
export async function installJavaProgram(mainClass: string, version: string): Promise<Program> {
  const file = `${mainClass}.java`;
  const jars = await installJars('java', 'org.apache.kafka:kafka-clients', version);
  const classes = await installOnce(`java-${version}-${mainClass}`, {
    files: { [file]: readFileSync(join(import.meta.dirname, '..', 'java', file), 'utf8') },
    commands: [['javac', '-cp', jars, file]],
  });
  return { client: `Java ${version}`, command: 'java', before: [...javaOptions, '-cp', classes + delimiter + jars, mainClass] };
}

/** Installs the broker of a release of Apache Kafka, unless it is already there. @returns the class path */
export async function installKafka(release: string): Promise<string> {
  const dependencies = [`org.apache.kafka:kafka_2.13:${release}`, ...javaLogger].map(
    (artifact) => `<dependency>${toXml(artifact)}</dependency>`,
  );
  const directory = await installOnce(`kafka-${release}`, {
    files: { 'pom.xml': pomWith(`<dependencies>${dependencies.join('')}</dependencies>`) },
    commands: [['mvn', '--quiet', '--batch-mode', 'dependency:copy-dependencies', '-DoutputDirectory=jars']],
  });
  return join(directory, 'jars', '*');
}

function toXml(artifact: string): string {
  const [group, id, version] = artifact.split(':');
  return `<groupId>${group}</groupId><artifactId>${id}</artifactId><version>${version}</version>`;
}

function pomWith(content: string): string {
  return `<project><modelVersion>4.0.0</modelVersion>${toXml('kafka-lite-cluster:client:1')}${content}</project>`;
}

/** Installs Python from conda-forge, because no single Python runs all versions of a client. @returns the interpreter */
async function installPython(version: string): Promise<string> {
  const directory = await installOnce(`python-${version}`, {
    commands: [['micromamba', 'create', '--yes', '--quiet', '--prefix=./env', '--channel=conda-forge', `python=${version}`, 'pip']],
  });
  return join(directory, 'env', 'bin', 'python');
}

/** Installs a jar without its dependencies, which the Java client needs only for compression. @returns the class path */
async function installJars(id: string, name: string, version: string): Promise<string> {
  const items = [`${name}:${version}`, ...javaLogger].map((artifact) => `<artifactItem>${toXml(artifact)}</artifactItem>`);
  const pom = pomWith(`<build><plugins><plugin>
    <artifactId>maven-dependency-plugin</artifactId><configuration><artifactItems>${items.join('')}</artifactItems></configuration>
  </plugin></plugins></build>`);
  const directory = await installOnce(`${id}-${version}`, {
    files: { 'pom.xml': pom },
    commands: [['mvn', '--quiet', '--batch-mode', 'dependency:copy', '-DoutputDirectory=jars']],
  });
  return join(directory, 'jars', '*');
}

/**
 * Builds a Go program. All versions start from the indirect dependencies of ../go/go.mod, so Go compiles those only once. The client itself
 * is compiled without optimizations, which is faster.
 */
function goRecipe({ name, formerly }: Extract<Source, { registry: 'go' }>, version: string, code: string): Recipe {
  const module = formerly !== undefined && isIn(version, formerly) ? formerly.name : name;
  const lines = readFileSync(join(import.meta.dirname, '..', 'go', 'go.mod'), 'utf8').split('\n');
  const shared = lines.filter((line) => line.endsWith('// indirect') && !line.includes(name));
  const goMod = ['module client', lines.find((line) => line.startsWith('go ')), 'require (', `${module} v${version}`, ...shared, ')', ''];
  return {
    files: { 'go.mod': goMod.join('\n'), 'main.go': code.replaceAll(name, module) },
    commands: [['go', 'build', '-mod=mod', '-buildvcs=false', `-gcflags=${module}/...=-N -l -dwarf=false`, '-ldflags=-s -w', '-o=main']],
  };
}

/** Runs a recipe in an empty folder, unless the same recipe has succeeded there. @returns the path of the folder */
async function installOnce(folder: string, recipe: Recipe): Promise<string> {
  const directory = join(cacheDirectory, 'versions', folder);
  const marker = join(directory, '.installed');
  if (existsSync(marker) && readFileSync(marker, 'utf8') === JSON.stringify(recipe)) return directory;
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  for (const [name, content] of Object.entries(recipe.files ?? {})) writeFileSync(join(directory, name), content);
  for (const [command, ...args] of recipe.commands) await runSuccessfully(command, args, { cwd: directory, timeoutMs: 600_000 });
  writeFileSync(marker, JSON.stringify(recipe));
  return directory;
}
