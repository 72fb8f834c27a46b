/** Finds commands in a page that a user of a release cannot run, because they name something that only a clone has. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { chartUrl, imageName, type Release, testcontainersTag } from '../../packaging/release-names.ts';
import { inlineCodeIn } from './shown-commands.ts';

const root = join(import.meta.dirname, '..', '..');
const ownName = 'kafka-lite-cluster';
/** Programs and keys whose operands include images. */
const takesImages = new Set(['docker', 'podman', 'kubectl', 'helm', 'FROM', 'image:', 'repository:']);
/** Commands that build what a release has already built. */
const builds = /^(npm pack|npm run (wheel|executable|prepack)|docker build)\b/;
/** Commands that work only in a clone. Pages name our tests and benchmarks as evidence, not as a step for users. */
const scripts = /^npm (ci|start|run)\b(?! (benchmark|campaign|test))/;

/** Splits the code blocks and the inline code of a text into commands. Each line of another language counts as a command too. */
function commandsIn(text: string): string[] {
  const blocks = Array.from(text.matchAll(/^```.*?\n(.*?)^```$/gms), ([, code]) => code!.replaceAll(/[\\`]\n\s*/g, ''));
  return [...blocks, ...inlineCodeIn(text)]
    .flatMap((code) => code.split(/\n|&&|[|;]/))
    .map((command) => command.trim().replace(/^(\$ |- (run: )?|sudo )+| +#.*/g, ''));
}

/** True if the word is an image, a file or an address of this project, but not one of this release. */
function isUnpublished(word: string, before: readonly string[], release: Release): boolean {
  const image = imageName(release.repository);
  if ([`${image}:${release.version}`, `${image}:${testcontainersTag}`, image, chartUrl(release)].includes(word)) return false;
  const gitUrl = /^git\+/;
  const builtFile = /kafka.lite.cluster.*\.(tgz|whl|tar\.gz)$/;
  const imageInRegistry = /^([\w-]+\.[\w.:-]+\/(\S+\/)?)kafka-lite-cluster$/;
  const taggedImage = /(^|\/)kafka-lite-cluster:\w/;
  if ([gitUrl, builtFile, imageInRegistry, taggedImage].some((pattern) => pattern.test(word))) return true;
  // The bare name is the command if it runs in a container. Anywhere else, Docker would look for it on Docker Hub.
  const isInContainer = before.includes('exec') || before.some((each) => each.startsWith(image));
  const isOptionValue = ['--name', '--entrypoint'].includes(before.at(-1)!);
  return word === ownName && before.some((each) => takesImages.has(each)) && !isInContainer && !isOptionValue;
}

/** Names that a checkout may have, but no new clone, such as the data directory of `npm start`. */
const ignoredNames = new Set(readFileSync(join(root, '.gitignore'), 'utf8').replaceAll('/', '').split(/\r?\n/));

function isInClone(word: string): boolean {
  if (word.split('/').some((name) => name !== '' && ignoredNames.has(name))) return false;
  return /^(\.\/|(deploy|java|packaging|python)\/)[\w@./-]+$/.test(word) && existsSync(join(root, word));
}

/**
 * Lists the commands that name something unpublished. A command may use the files and scripts of a clone only if its section, or the
 * introduction of the page, names a clone.
 */
export function findUnpublished(page: string, release: Release): string[] {
  const sections = page.replaceAll(/<!--.*?-->/gs, '').split(/^(?=##+ )/m);
  return sections.flatMap((section) =>
    commandsIn(section).filter((command) => {
      const words = command.split(/[\s"'=,()]+/);
      // A path alone is no command.
      const needsClone = scripts.test(command) || (words.length > 1 && words.some(isInClone));
      if (builds.test(command) || (needsClone && !/\b(a|the) clone\b|\bclone the\b/i.test(sections[0] + section))) return true;
      return words.some((word, index) => isUnpublished(word, words.slice(0, index), release));
    }),
  );
}
