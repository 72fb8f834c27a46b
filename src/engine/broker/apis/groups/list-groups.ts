import { listGroups } from '#protocol/apis/list-groups.ts';
import { handler } from '../../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';

/** ListGroups: lists the groups that this broker coordinates. Filters are case-insensitive, as in Kafka. */
export const handleListGroups = handler(
  listGroups,
  {
    versions: '0-5',
    access: 'per resource',
    afterCatchUp: true,
  },
  async ({ statesFilter, typesFilter }, { caller }, dependencies: GroupDependencies) => {
    const found = (await dependencies.groups.runtime.requestAll((groups) => groups.listGroups())).flat();
    const isWanted = (filter: readonly string[], name: string) =>
      filter.length === 0 || filter.some((wanted) => wanted.toLowerCase() === name.toLowerCase());
    const maySeeAll = caller.mayAsFilter('describe', 'cluster');
    const groups = found
      .filter(({ groupId }) => maySeeAll || caller.mayAsFilter('describe', { group: groupId }))
      .filter(({ state, type }) => isWanted(statesFilter, state) && isWanted(typesFilter, type))
      .map(({ groupId, protocolType, state, type }) => ({ groupId, protocolType, groupState: state, groupType: type }));
    return { throttleTimeMs: 0, errorCode: 'NONE' as const, groups };
  },
);
