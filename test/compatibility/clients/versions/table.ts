import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Client, clients, isIn, type VersionRange } from './clients.ts';

const path = 'docs/clients.md';
const heading = '| client | tested versions | older versions | notes |';

/** docs/clients.md with the current table of client versions. The rest of the page is written by hand. */
export const clientsPage = {
  path,
  render(): string {
    const lines = readFileSync(join(import.meta.dirname, '../../../..', path), 'utf8').split('\n');
    const start = lines.indexOf(heading);
    if (start < 0) throw new Error(`${path} lacks the table that starts with ${heading}`);
    return lines.toSpliced(start, lines.indexOf('', start) - start, heading, '|---|---|---|---|', ...clients.map(renderRow)).join('\n');
  },
};

function renderRow({ title, versions, older, note, cannotListGroups, commitsLastReadOffset, shareConsumer }: Client): string {
  const about = (range: VersionRange | undefined, fact: string) => {
    const affected = versions.filter((version) => isIn(version, range));
    return affected.length === 0 ? [] : [`${affected.join(', ')}: ${fact}.`];
  };
  const notes = [
    ...about(cannotListGroups, 'no admin API to list groups with their offsets'),
    ...about(commitsLastReadOffset, 'commits offsets that are too low by one, so its lag never reaches 0'),
    ...about(shareConsumer, 'share consumer tested too'),
    ...(note === undefined ? [] : [note]),
  ];
  return `| ${title} | ${versions.join(', ')} | ${older} | ${notes.join(' ')} |`;
}
