import './groups.css';
import type { JSX } from 'preact';
import type { PageProps } from '../../router.tsx';
import { GroupList } from './group-list.tsx';
import { GroupPage } from './group-page.tsx';

/** `/groups`: the list of groups. `/groups/{group}/...`: one group. */
export default function GroupsPage({ parts: [group, view] }: PageProps): JSX.Element {
  return group === undefined ? <GroupList /> : <GroupPage key={group} group={group} view={view} />;
}
