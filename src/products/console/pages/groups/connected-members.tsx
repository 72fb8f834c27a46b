import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { api, useLoad } from '../../api.ts';
import { formatCountOf } from '../../format.ts';
import type { Group } from './types.ts';

const maxListed = 10;
const refreshMs = 2_000;

/** Follows a group until its members have left, and then keeps it as it was at that time. */
export function useStoppedGroup(opened: Group): Group {
  const [group, setGroup] = useState(opened);
  const isRunning = group.members.length > 0;
  useLoad(async (signal) => isRunning && setGroup(await api.getGroup({ group: group.group }, { signal })), [isRunning], {
    everyMs: refreshMs,
  });
  return group;
}

/** Lists the group members that prevent a change to the group. */
export function ConnectedMembers({ group: { group, members } }: { group: Group }): JSX.Element | null {
  if (members.length === 0) return null;
  return (
    <div class="notice warning" role="status">
      Group {group} has {formatCountOf(members.length, 'member')}. Stop {members.length === 1 ? 'this client' : 'these clients'} first. A
      crashed client leaves the group after its session timeout.
      <ul>
        {members.slice(0, maxListed).map(({ member, client, host }) => (
          <li key={member}>
            {client} at {host}
          </li>
        ))}
        {members.length > maxListed && <li>{formatCountOf(members.length - maxListed, 'more client')}</li>}
      </ul>
    </div>
  );
}
