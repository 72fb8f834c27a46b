/** What the generated pages, the site and their tests need to know about Markdown. */

/** Returns the anchor of a heading by GitHub's rule: lower case, no punctuation except hyphens and underscores, and a hyphen for each space. */
export function slugOf(heading: string): string {
  return heading
    .trim()
    .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{M}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
}

/** Escapes the characters that Markdown would read as a tag or as emphasis. Inline code and links keep their meaning. */
export function escapeText(text: string): string {
  return text.replaceAll(/`[^`]*`|[<*]/g, (found) => (found.length > 1 ? found : `\\${found}`));
}

/** Renders a table, or nothing if it has no rows. @param rows cells in Markdown */
export function renderTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|').replaceAll(/\s+/g, ' ')).join(' | ')} |`;
  return rows.length === 0 ? '' : [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
}

export function renderCode(language: string, code: string): string {
  return `\`\`\`${language}\n${code}\n\`\`\``;
}

/** Joins the blocks of a page with empty lines. Leaves out empty blocks. */
export function renderBlocks(blocks: readonly string[]): string {
  return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
}
