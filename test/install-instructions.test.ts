import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { announceRelease, listInstructions, nameLocalArtifacts } from '../packaging/announce-release.ts';
import { groupId } from '../packaging/maven-artifacts.ts';
import { findFiles } from '../packaging/paths.ts';
import { renderProjectUrls, renderPypiPage } from '../packaging/pypi-page.ts';
import { readRelease } from '../packaging/release-names.ts';
import { findUnpublished } from './support/unpublished-names.ts';

const root = join(import.meta.dirname, '..');
const read = (path: string) => readFileSync(join(root, path), 'utf8');
const { version } = JSON.parse(read('package.json')) as { version: string };
/** True once announce-release.ts has run. Until then, anyone could publish another program under our name. */
const isReleased = readRelease(read('package.json')) !== undefined;

/** Commands, dependencies and links that get this program from a registry. */
const fromRegistry = new RegExp(
  [
    /\b(?:npx|bunx|(?:npm|pnpm|yarn|bun) (?:i|install|add|exec|dlx)|docker pull|pip install)(?: [\w@=/-]+)* kafka-lite-cluster(?![\w-])/,
    /"kafka-lite-cluster": "[\d^~]/,
    /\b(?:npmjs\.com|unpkg\.com|esm\.sh|jsdelivr\.net|ghcr\.io|docker\.io)\/\S*kafka-lite-cluster/,
  ]
    .map(({ source }) => source)
    .join('|'),
);
/** Sentences, messages and settings that are obsolete after the first release. findUnpublished checks the commands of the pages. */
const fromClone =
  /not on (npm|PyPI)|until the package|REPOSITORY_URL|kafka.lite.cluster-\S+\.(tgz|whl)|`docker build|build (the |\[)+image|(image|repository): kafka-lite-cluster( #|$)/i;

/** Pages, examples, deployment files, and the sources with their messages. own-command.ts only repeats what the user has typed. */
const filesForUsers = [
  ...listInstructions(),
  ...findFiles(['Dockerfile', 'compose.yaml', 'kafka-lite-cluster', 'deploy/**/*.*', 'src/**/*.{ts,tsx}'], root),
].filter((path) => !/\.test\.ts$|own-command\.ts$/.test(path));

function findLines(pattern: RegExp, textOf: (path: string) => string = read): string[] {
  return filesForUsers.flatMap((path) =>
    textOf(path)
      .split('\n')
      .filter((line) => pattern.test(line))
      .map((line) => `${path}: ${line}`),
  );
}

test('the instructions install from a local build before the first release, and from npm after it', () => {
  expect(findLines(isReleased ? fromClone : fromRegistry), 'see "Release a version" in docs/internals/releasing.md').toEqual([]);
});

test('every tarball in the instructions has the name that npm pack gives it', () => {
  expect(findLines(/kafka-lite-cluster-[\d.]+\.tgz/).filter((line) => !line.includes(`-${version}.tgz`))).toEqual([]);
});

const instructions = listInstructions();
const nextRelease = { version: '1.2.3', repository: 'Some-Owner/fork' };
const announced = (path: string, release: Parameters<typeof announceRelease>[2] = nextRelease) =>
  instructions.includes(path) ? announceRelease(path, read(path), release) : read(path);

/** Lists the dependency lines for Maven and Gradle, each as GROUP:VERSION. */
function listJavaDependencies(text: string): string[] {
  const maven = /<groupId>(\S+)<\/groupId>\s*<artifactId>kafka-lite-cluster\S*\s*<version>([^$<]+)<\/version>/g;
  const gradle = /"([\w.-]+):kafka-lite-cluster[\w-]*:([\w.-]+)/g;
  return [...text.matchAll(maven), ...text.matchAll(gradle)].map(([, group, named]) => `${group}:${named}`);
}

test.each([
  { when: 'now', textOf: read, expected: version },
  { when: 'after an update for a release', textOf: announced, expected: '1.2.3' },
])('every Java dependency in the instructions has our group id and the right version $when', ({ textOf, expected }) => {
  const found = instructions.flatMap((path) => listJavaDependencies(textOf(path)));

  expect(found.length).toBeGreaterThanOrEqual(3);
  expect(new Set(found)).toEqual(new Set([`${groupId}:${expected}`]));
});

test('the POMs have the version of package.json, and an update for a release changes it', () => {
  expect(read('java/parent/pom.xml')).toContain(`<revision>${version}</revision>`);
  expect(announced('java/parent/pom.xml')).toContain('<revision>1.2.3</revision>');
});

test('updating the documentation for a release puts the published image into the pages and the Helm chart', () => {
  const image = 'ghcr.io/some-owner/kafka-lite-cluster';

  expect(announced('docs/operating/deployment.md')).toContain(`:9092 ${image}:1.2.3\n`);
  expect(announced('docs/migration.md')).toContain(`image: ${image}:1.2.3 `);
  expect(announced('docs/migration.md')).toContain(`\`${image}:8.0.0\``);
  expect(announced('docs/operating/kubernetes.md')).toContain('image.tag=1.2.3\n');
  expect(announced('deploy/kubernetes/values.yaml')).toContain(`  repository: ${image}\n`);
  expect(announced('deploy/kubernetes/Chart.yaml')).toContain('\nversion: 1.2.3\nappVersion: 1.2.3\n');
});

test('updating the documentation for a later release removes every mention of the earlier version or owner', () => {
  const later = { version: '1.3.0', repository: 'other/kafka-lite-cluster' };

  expect(instructions.filter((path) => announceRelease(path, announced(path), later) !== announced(path, later))).toEqual([]);
});

test('updating the documentation for a release replaces every local build with the published package or image', () => {
  expect(findLines(fromClone, announced)).toEqual([]);
  expect(/```.*?```/s.exec(announced('README.md'))![0]).toBe('```sh\nnpx kafka-lite-cluster up\n```');
  expect(announced('README.md')).toContain('`npm ci && npm test`');
  expect(announced('docs/getting-started.md')).toContain('Run `npm i -D kafka-lite-cluster`');
  expect(announced('README.md')).toContain('`npm i -D kafka-lite-cluster vitest kafkajs`');
  expect(announced('docs/getting-started.md')).toContain('$ npm i -D kafka-lite-cluster vitest kafkajs\n');
  expect(announced('examples/vitest/package.json')).toMatch(/"kafka-lite-cluster": "\d/);
});

test('the Java guide names Maven Central only after a release there', () => {
  const withModule = announced('docs/java.md', { version: '1.2.3', repository: 'a/b', isOnMavenCentral: true });

  expect(withModule).not.toMatch(/not on Maven Central|mavenLocal/);
  if (!isReleased) expect(announced('docs/java.md')).toContain('not on Maven Central yet');
});

/** The readers of these pages change or measure the code, so they have a clone. */
const forContributors = /^docs\/(internals\/|architecture|dependencies)/;

test('after an update for a release, each command in the pages for users names something that is published', () => {
  const pages = findFiles(['README.md', 'SECURITY.md', '{docs,deploy}/**/*.md', 'examples/README.md'], root);
  const found = pages
    .filter((page) => !forContributors.test(page))
    .flatMap((page) => findUnpublished(announced(page), nextRelease).map((command) => `${page}: ${command}`));

  expect(pages.length).toBeGreaterThan(40);
  expect(found, 'teach packaging/announce-release.ts the command, or say in its section that it needs a clone').toEqual([]);
});

const inBlock = (command: string) => `\`\`\`sh\n${command}\n\`\`\`\n`;
const localCommands = [
  'docker run --rm kafka-lite-cluster cat volumes.sh | sh',
  'docker run --name kafka-lite-cluster \\\n  -p 9092:9092 kafka-lite-cluster kafka-lite-cluster topic list',
  'kubectl run client --image=kafka-lite-cluster',
  '    image: kafka-lite-cluster # was apache/kafka',
  'helm upgrade kafka deploy/kubernetes --set replicas=4',
  './kafka-lite-cluster up',
];
const localInstallations = [
  'npm i -g ./kafka-lite-cluster-0.1.0.tgz',
  'npm i -D git+REPOSITORY_URL',
  'pip install "git+REPOSITORY_URL#subdirectory=python"',
];

test.each([...localCommands, ...localInstallations])(
  'an update for a release makes this command name a published artifact: %s',
  (command) => {
    const page = inBlock(command);

    expect(findUnpublished(page, nextRelease)).toHaveLength(1);
    expect(findUnpublished(announceRelease('docs/new.md', page, nextRelease), nextRelease)).toEqual([]);
  },
);

test.each(localCommands)('tests still run this command with the artifacts of the checkout after a release: %s', (command) => {
  expect(nameLocalArtifacts(announceRelease('docs/new.md', inBlock(command), nextRelease))).toBe(inBlock(command));
});

test.each([
  'pip install ./python/dist/kafka_lite_cluster-0.1.0-py3-none-any.whl',
  'docker build -t mine .',
  'docker pull ghcr.io/other/kafka-lite-cluster:1.2.3',
  'podman run kafka-lite-cluster',
  'new KafkaContainer("kafka-lite-cluster:8.0.0")',
  'prometheus --config.file=deploy/prometheus/prometheus.yml',
  'npm run maven',
])('the check of the pages finds this inline command: %s', (command) => {
  expect(findUnpublished(`Run \`${command}\`.`, nextRelease)).toEqual([command]);
});

test('after an update for a release, the page on PyPI links to the project and its guides', () => {
  const release = readRelease(announced('package.json'));
  const page = renderPypiPage(announced('docs/python.md'), release);

  expect(renderProjectUrls(release)).toContain('Homepage = "https://github.com/Some-Owner/fork"\n');
  expect(page).toContain(`(https://github.com/Some-Owner/fork/blob/v${version}/docs/compatibility.md)`);
  expect(page).not.toMatch(/\]\((?!https?:|#)[\w.]+\.md/);
});
