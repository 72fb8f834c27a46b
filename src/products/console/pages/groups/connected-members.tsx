import type { JSX } from 'preact';
import { formatCountOf } from '../../format.ts';
import type { Group } from './types.ts';

const maxListed = 10;

/**
 * Lists the group members that prevent a change to the group. The page keeps `group` up to date, so the notice disappears when these
 * members have left.
 */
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
