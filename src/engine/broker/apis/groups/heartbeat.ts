import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { handler } from '../../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';

/** Heartbeat: keeps a member of a classic group alive, and reports rebalances to it. */
export const handleHeartbeat = handler(
  heartbeat,
  { versions: '0-4', access: 'per resource', mirrorsRequest: true },
  (request, { caller }, dependencies: GroupDependencies) =>
    dependencies.groups.run('read', request.groupId, caller, (groups, scope) => groups.members.heartbeat(request, scope)),
);
