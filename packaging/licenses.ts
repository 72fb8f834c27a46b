/** The list of licenses that Vite writes for a build. It names every library in the build, so the audit reads it too. */

export const licenseFile = 'THIRD-PARTY-LICENSES.md';

export interface Library {
  readonly name: string;
  readonly version: string;
}

/** The start of a library's section, such as "## fastify - 5.0.0 (MIT)". The text of a license may have other headings. */
const sectionStart = /^(?=## \S+ - \d+\.\d+\.\d+)/m;

/** Joins the lists of several builds, with each library once. */
export function mergeLicenses(lists: readonly string[]): string {
  const sections = lists.flatMap(sectionsOf);
  return `${['# Licenses', 'This program contains the following libraries.', ...new Set(sections.sort())].join('\n\n')}\n`;
}

export function listLibraries(list: string): Library[] {
  return sectionsOf(list).map((section) => {
    const [, name, , version] = section.split(/\s/, 4);
    return { name: name!, version: version! };
  });
}

function sectionsOf(list: string): string[] {
  const [, ...sections] = list.split(sectionStart);
  // Vite takes a folder with its own package.json, such as preact/hooks, for a library of version 0.0.0.
  return sections.filter((section) => !/^## \S+ - 0\.0\.0\s/.test(section)).map((section) => section.trimEnd());
}

/** Returns the list among the output files of a build that writes nothing to disk. */
export function findLicenses(output: readonly { fileName: string; source?: string | Uint8Array }[]): string {
  return String(output.find(({ fileName }) => fileName === licenseFile)!.source);
}
