/** The search of the site. It runs in the reader's browser, with an index that the build creates. */
import type { DefaultTheme, MarkdownRenderer } from 'vitepress';

/** The references whose tables have one name in each row, such as a setting. Readers search for these names. */
const pagesOfNames = /^reference\/(?:configuration|metrics)\.md$/;

/** Gives each row of these tables its name as an anchor. */
export function addRowAnchors(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push('add-row-anchors', ({ tokens, env }) => {
    if (!pagesOfNames.test(env.relativePath)) return;
    for (const [index, token] of tokens.entries()) {
      const [, name] = /^`([\w.]+)`$/.exec(tokens[index + 2]?.content ?? '') ?? [];
      // Topics and brokers have a few settings with the same name.
      if (token.type === 'tr_open' && name !== undefined && !tokens.some((other) => other.attrGet('id') === name))
        token.attrSet('id', name);
    }
  });
}

export const searchOptions: DefaultTheme.LocalSearchOptions = {
  detailedView: true,
  // The index has one entry for each heading. So turn each row with an anchor into a heading, and a result leads to its row.
  async _render(source, env, markdown) {
    const html = await markdown.renderAsync(source, env);
    return html.replaceAll(/<tr id="([\w.]+)">/g, '<h3>$1 <a href="#$1"></a></h3>');
  },
  miniSearch: {
    searchOptions: {
      // Users search for tasks. So guides rank above references, and pages for contributors come last.
      boostDocument: (id: string) => (/\/(?:internals|architecture)\b/.test(id) ? 0.15 : id.includes('/reference/') ? 0.5 : 1),
    },
  },
};
