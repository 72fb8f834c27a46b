/** Plugins that make the links, pictures and examples of a page for GitHub work on the site. */
import { posix } from 'node:path';
import type { MarkdownEnv, MarkdownOptions, MarkdownRenderer } from 'vitepress';

/**
 * Points links to files that are not pages of the site, such as sources and CONTRIBUTING.md, at the repository.
 * @param repositoryUrl without it, such a link becomes plain text
 */
export function adaptLinks(markdown: MarkdownRenderer, repositoryUrl: string | undefined): void {
  markdown.core.ruler.push('adapt-links', ({ tokens, env }) => {
    const folder = posix.join('docs', posix.dirname((env as MarkdownEnv).relativePath ?? ''));
    const inline = tokens.flatMap(({ children }) => children ?? []);
    for (const [index, token] of inline.entries()) {
      const [, path, anchor = ''] = /^(?!\w+:)([^#]+)(#.*)?$/.exec(token.attrGet('href') ?? '') ?? [];
      if (path === undefined) continue;
      const target = posix.join(folder, path);
      if (target === 'docs/README.md') token.attrSet('href', `/${anchor}`);
      else if (/^docs\/.*\.md$/.test(target)) continue;
      else if (repositoryUrl !== undefined) token.attrSet('href', `${repositoryUrl}/blob/main/${target}${anchor}`);
      else {
        const end = inline.slice(index).find(({ type }) => type === 'link_close')!;
        for (const each of [token, end]) Object.assign(each, { type: 'text', content: '' });
      }
    }
  });
}

/** Replaces each `<picture>` with two images. A picture follows the system's theme, but the site has its own switch. */
export function adaptPictures(markdown: MarkdownRenderer): void {
  markdown.core.ruler.after('normalize', 'adapt-pictures', (state) => {
    state.src = state.src.replaceAll(
      /<picture>.*?srcset="([^"]+)".*?<img src="([^"]+)"(.*?)>\s*<\/picture>/gs,
      '<p><img class="in-dark" src="./$1"$3><img class="in-light" src="./$2"$3></p>',
    );
  });
}

/** Gives each cell of a table the title of its column. On a phone, the references show the cells of a row below each other. */
export function labelCells(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push('label-cells', ({ tokens }) => {
    let titles: string[] = [];
    let column = 0;
    for (const [index, token] of tokens.entries()) {
      if (token.type === 'table_open') titles = [];
      if (token.type === 'th_open') titles.push(tokens[index + 1]!.content.replaceAll('`', ''));
      if (token.type === 'td_open') token.attrSet('data-title', titles[column++]!);
      if (token.type === 'tr_close') column = 0;
    }
  });
}

/** Inserts `<wbr>` into long names such as DescribeUserScramCredentials, so that they wrap in table cells and reference headings. */
export function breakNames(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push('break-names', ({ tokens, env }) => {
    const containers = (env as MarkdownEnv).relativePath?.startsWith('reference/') ? ['td', 'h3'] : ['td'];
    const contents = tokens.filter((_, index) => containers.includes(tokens[index - 1]?.tag ?? ''));
    for (const token of contents.flatMap(({ children }) => children ?? []).filter(({ type }) => type === 'text')) {
      const content = markdown.utils.escapeHtml(token.content).replaceAll(/(?<=[a-z]{3})(?=[A-Z])|(?<=[_/.])(?=\w{4})/g, '<wbr>');
      Object.assign(token, { type: 'html_inline', content });
    }
  });
}

/** Makes the copy button of a `console` block leave out the prompts and the output, so that readers can paste the result into a shell. */
export const copyOnlyCommands: NonNullable<MarkdownOptions['codeTransformers']>[number] = {
  tokens(lines) {
    if (this.options.lang !== 'console') return;
    const ignored = { htmlAttrs: { class: 'vp-copy-ignore' } };
    return lines.map((tokens) => {
      const [first, ...others] = tokens;
      if (!first?.content.startsWith('$')) return tokens.map((token) => ({ ...token, ...ignored }));
      return [{ ...first, content: '$', ...ignored }, { ...first, content: first.content.slice(1) }, ...others];
    });
  },
};
