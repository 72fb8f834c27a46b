/** The search of the site. It runs in the reader's browser, with an index that the build creates. theme/index.js orders the results. */
import type { DefaultTheme } from 'vitepress';

/** VitePress sends these functions to the browser as text, so they cannot use anything around them. */
export const searchOptions: DefaultTheme.LocalSearchOptions = {
  detailedView: true,
  miniSearch: {
    options: {
      // Names such as num.partitions, OFFSET_OUT_OF_RANGE and replicationFactor count as one word, and as their parts.
      tokenize: (text: string) => [
        ...text.split(/[^\p{L}\p{N}]+|(?<=[a-z])(?=[A-Z][a-z])/u),
        ...(text.match(/\b(?:[a-z]+(?:\.[a-z]+)+|[A-Z]+(?:_[A-Z]+)+|[A-Za-z][a-z]+(?:[A-Z][a-z]+)+)/g) ?? []),
      ],
      // Readers type whole questions, in their own words. So drop the words that any question has, and the endings of the others.
      processTerm: (term: string) => {
        const common =
          /^(?:an?|the|to|of|in|on|at|as|for|by|with|from|into|about|which|will|has|have|and|or|is|are|be|do|does|can|could|should|how|what|why|when|i|my|me|we|you|it|this|that|there|any|way|possible|able|get|getting|use|using|setup|please|help|question|documentation|kafka|apache|s|t|)$/;
        const synonyms = new Map(
          Object.entries({
            messag: 'record',
            remov: 'delet',
            clear: 'delet',
            ssl: 'tls',
            multipl: 'several',
            multi: 'several',
            length: 'siz',
            reboot: 'restart',
            big: 'larg',
            larger: 'larg',
            older: 'old',
            sent: 'send',
            updat: 'chang',
            modify: 'chang',
            computer: 'machin',
            concurrent: 'parallel',
            simultaneous: 'parallel',
          }),
        );
        const word = term.toLowerCase();
        const stem = word.replace(/(?<=\w{3})(?:ing|ed|e?s|e|ly)$/, '').replace(/(?<=\w\w)([gmnpt])\1$/, '$1');
        return common.test(word) ? null : (synonyms.get(stem) ?? stem);
      },
    },
    searchOptions: {
      // Only the last word can be unfinished. A similar word counts little, or "REST" would find "restore" first.
      prefix: (_term: string, index: number, terms: string[]) => index === terms.length - 1,
      fuzzy: (term: string) => term.length > 5 && 0.2,
      weights: { prefix: 0.15, fuzzy: 0.15 },
      // Users search for tasks. So answers rank above guides, and these above references. Pages for contributors come last.
      boostDocument: (id: string) => {
        if (/\/(?:internals|architecture|dependencies)\b/.test(id)) return 0.15;
        return id.includes('/questions.') ? 2 : id.includes('/reference/') ? 0.5 : 1;
      },
    },
  },
};
