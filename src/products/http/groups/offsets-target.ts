import { diagnoseGroup, overviewAsJson } from '#client';
import { offsetsFact } from '#text';
import type { Target } from '../route/preconditions.ts';

/** The committed offsets of the group in the path of a route. The query parameter `topic` selects those of one topic. */
export const offsetsTarget: Target<{ readonly params: Readonly<Record<string, string>>; readonly query: { topic?: string } | undefined }> =
  {
    noun: 'group',
    facts: '`offsets`, the committed offsets that the request affects, sorted as text, as in `orders-0:17,orders-1:4`',
    changed: 'has other offsets by now. If a consumer still commits, stop it first',
    async read({ params, query }, { cluster }) {
      const { offsets } = overviewAsJson(await diagnoseGroup(cluster, params['group']!));
      return { offsets: offsetsFact(offsets.filter(({ topic }) => topic === (query?.topic ?? topic))) };
    },
  };
