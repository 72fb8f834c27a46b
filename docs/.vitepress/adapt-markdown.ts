/** Plugins for markdown-it that make the links and pictures of a page for GitHub work on the site. */
import { posix } from 'node:path';
import type { MarkdownEnv, MarkdownRenderer } from 'vitepress';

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
