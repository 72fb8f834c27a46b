/**
 * Makes the documentation, the examples and the manifests name the published packages and image, in the version of package.json.
 * Run `npm run release:announce [-- --maven-central]` for each release: see docs/internals/releasing.md.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { findFiles } from './paths.ts';
import { chartUrl, findRepository, imageName, type Release, testcontainersTag } from './release-names.ts';

const root = join(import.meta.dirname, '..');

/** A line that explains how to get the program without a registry, and the empty line after it. */
const notice = /^The package is not on (?:npm|PyPI) yet\b.*\n\n?/gm;
const moduleNotice = /^The module is not on Maven Central yet\b.*\n\n?/gm;
/** Replaces the notice. On other pages, a command to install the package follows it already. */
const announcements: Readonly<Record<string, string>> = {
  'README.md': '`npm i -D kafka-lite-cluster vitest kafkajs` installs what this test needs.\n\n',
  'docs/getting-started.md': 'Run `npm i -D kafka-lite-cluster` in your project, or in an empty folder.\n\n',
};
/** Replaces the commands for a clone at the top of the README. */
const opening = `With Node.js 26 or later, this command starts three brokers on localhost:8080, 8081 and 8082. Ctrl-C stops them:

\`\`\`sh
npx kafka-lite-cluster up
\`\`\`
`;

interface Announcement extends Release {
  /** The Java module may follow later than the other packages. */
  readonly isOnMavenCentral?: boolean;
}
/** The readers of these pages have a clone also after the release. Maintainers even publish the tarball itself. */
const pagesForClones = ['docs/internals/releasing.md', 'docs/reference/original-interface.md'];
/** Has the version of the Java module. */
const parentPom = 'java/parent/pom.xml';
const chartFile = 'deploy/kubernetes/Chart.yaml';

/** Lists the files that tell users how to install or start the program, and the manifests, relative to the root of the repository. */
export function listInstructions(): string[] {
  const patterns = [
    'README.md',
    'CHANGELOG.md',
    '{docs,deploy}/**/*.md',
    'examples/README.md',
    'examples/*/package.json',
    'deploy/*/values.yaml',
  ];
  return findFiles([...patterns, 'package.json', parentPom, chartFile], root).filter((path) => !pagesForClones.includes(path));
}

/** Rewrites one file of {@link listInstructions} for a release. The file may be from before the first release, or name an earlier one. */
export function announceRelease(path: string, text: string, release: Announcement): string {
  // The changelog describes earlier releases too.
  if (path === 'CHANGELOG.md') return text;
  if (path === parentPom) return text.replace(/(?<=<revision>)[^<]+/, release.version);
  if (path === chartFile) return text.replaceAll(/(?<=^(?:version|appVersion): ).*/gm, release.version);
  if (path === 'package.json') return nameRepository(text, release);
  return namePublishedArtifacts(namePublishedModule(replaceBuildSteps(path, text, release), release), release);
}

/** npm and PyPI link to this address. npm also accepts trusted publishing only from there. */
function nameRepository(manifest: string, { repository }: Release): string {
  return `${JSON.stringify({ ...JSON.parse(manifest), repository: { type: 'git', url: `git+https://github.com/${repository}.git` } }, null, 2)}\n`;
}

/** Replaces the sentences that tell users to build something in a clone. */
function replaceBuildSteps(path: string, text: string, { version, repository }: Release): string {
  const name = imageName(repository);
  return text
    .replaceAll(notice, announcements[path] ?? '')
    .replace(/^Run these commands in a clone, .*?^```\n/ms, opening)
    .replace(/ The command above runs three brokers from the sources.*/, '')
    .replace(/^(?<!fast tests\.\n\n)(?=\[All guides\])/m, 'In a clone, `npm ci && npm test` runs the fast tests.\n\n')
    .replace(/run `npm run executable` in a clone\. You get .*/, 'download the single executable of [a release](RELEASES).')
    .replace(/(?<=executable of \[a release\]\()[^)]+/, `https://github.com/${repository}/releases`)
    .replaceAll(/In a clone, `docker build [^`]+` builds \[the image\](\(\S+\))/g, `[The image]$1 is \`${name}:${version}\``)
    .replaceAll(/Build the \[image\](\(\S+\)) in a clone with `[^`]+`, and change (the `image:` lines)/g, 'Change $2 to [our image]$1')
    .replaceAll(/build (\[our image\]\S+) with such a tag: `[^`]+`/g, `use $1 as \`${name}:${testcontainersTag}\`, the newest release.`)
    .replaceAll(/\[Build the image\]\S+ and push it to your registry\. Then, in a clone, start/g, 'Start');
}

function namePublishedModule(text: string, { version, isOnMavenCentral }: Announcement): string {
  return (isOnMavenCentral ? text.replaceAll(moduleNotice, '').replaceAll(', and `mavenLocal()` as your first repository', '') : text)
    .replaceAll(/(?<=<artifactId>kafka-lite-cluster[\w-]*<\/artifactId>\s*<version>)[^<]+/g, version)
    .replaceAll(/(?<=\("[\w.-]+:kafka-lite-cluster[\w-]*:)[^":]+/g, version);
}

/** The words of one command, which may continue on the next line, up to the first place where the rest of the pattern matches. */
const words = String.raw`(?:[^\n\`|;&]|\\\n)*?`;
const publishedImage = String.raw`ghcr\.io/[\w-]+/kafka-lite-cluster`;
const publishedChart = String.raw`https://github\.com/\S+/kafka-lite-cluster-chart\.tar\.gz`;
/** Our image where a command or a file expects an image. A later word with the same name is the command in the container. */
const imageOperand = new RegExp(
  String.raw`(docker (?:run|create|pull)\b${words}(?<!--name|--entrypoint) |\bimage: |--image[= ]|FROM )(?:${publishedImage}:[\d.]+|kafka-lite-cluster)(?=[\s\`]|$)`,
  'g',
);
const chartOperand = new RegExp(String.raw`(?<=\bhelm ${words} )(?:deploy/kubernetes|${publishedChart})(?=[\s\`])`, 'g');

/** Replaces each artifact of a clone, or of an earlier release, with the published one. */
function namePublishedArtifacts(text: string, release: Release): string {
  const { version } = release;
  const name = imageName(release.repository);
  return text
    .replaceAll(/"?git\+REPOSITORY_URL(?:#subdirectory=python")?|\.\/kafka-lite-cluster-[\d.]+\.tgz/g, 'kafka-lite-cluster')
    .replaceAll(/(?<="kafka-lite-cluster": ")[^"]+/g, version)
    .replaceAll(/(?<![\w.])\.\/kafka-lite-cluster /g, 'npx kafka-lite-cluster ')
    .replaceAll(chartOperand, chartUrl(release))
    .replaceAll(/(?: --set |,)image\.repository=registry\.example\.org\/kafka-lite-cluster/g, '')
    .replaceAll(imageOperand, `$1${name}:${version}`)
    .replaceAll(new RegExp(`${publishedImage}|(?<=^ +repository: )kafka-lite-cluster$`, 'gm'), name)
    .replaceAll(/(?<=\/kafka-lite-cluster:|image\.tag=)\d+\.\d+\.\d+/g, (tag) => (tag === testcontainersTag ? tag : version));
}

/** Replaces the published command, image and chart in an example with those of this checkout, which tests must run. */
export function nameLocalArtifacts(code: string): string {
  return code
    .replaceAll('npx kafka-lite-cluster ', './kafka-lite-cluster ')
    .replaceAll(imageOperand, '$1kafka-lite-cluster')
    .replaceAll(chartOperand, 'deploy/kubernetes');
}

/** Returns the files of this checkout that do not name the release yet, each with its new text. */
function findOutdatedInstructions(version: string, isOnMavenCentral = false): { path: string; text: string }[] {
  const release = { version, repository: findRepository(root), isOnMavenCentral };
  return listInstructions().flatMap((path) => {
    const before = readFileSync(join(root, path), 'utf8');
    const text = announceRelease(path, before, release);
    return text === before ? [] : [{ path, text }];
  });
}

/** @throws Error if a file of this checkout names another version, or the image of another owner */
export function checkAnnounced(version: string): void {
  const paths = findOutdatedInstructions(version).map(({ path }) => path);
  if (paths.length === 0) return;
  throw new Error(
    `These files do not name version ${version} or the image ${imageName(findRepository(root))}: ${paths.join(', ')}. ` +
      'Run `npm run release:announce`, and commit the result.',
  );
}

if (process.argv[1] === import.meta.filename) {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
  const { values } = parseArgs({ options: { 'maven-central': { type: 'boolean' } } });
  for (const { path, text } of findOutdatedInstructions(version, values['maven-central'])) {
    writeFileSync(join(root, path), text);
    console.log(`Updated ${path}`);
  }
}
