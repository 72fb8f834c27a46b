import type { JSX } from 'preact';
import { offsetsFact, warnOfResendGroup } from '#text';
import { api, isNotFound } from '../../api.ts';
import { ifMatch, isGone } from '../../components/attempts.ts';
import { Dialog, type Submit } from '../../components/dialog.tsx';
import { notify } from '../../components/toasts.tsx';
import { formatCountOf } from '../../format.ts';
import { ConnectedMembers, useStoppedGroup } from './connected-members.tsx';
import type { Group } from './types.ts';

export function DeleteGroupDialog({ group: opened, onDeleted }: { group: Group; onDeleted(): void }): JSX.Element {
  const group = useStoppedGroup(opened);
  const name = group.group;
  const submit: Submit = async (_, attempt) => {
    await attempt(api.deleteGroup({ group: name }, ifMatch({ offsets: offsetsFact(group.offsets) })), () =>
      isGone(api.getGroup({ group: name })),
    );
    notify(`Deleted group ${name}.`);
    onDeleted();
  };
  return (
    <Dialog title={`Delete group ${name}`} action="Delete group" isDangerous isComplete={group.members.length === 0} submit={submit}>
      <ConnectedMembers group={group} />
      <ResendWarning {...group} />
      <p>
        This deletes {formatCountOf(committedIn(group.offsets), 'committed offset')}. Records are not deleted. If a consumer joins a group
        with this name again, its setting <code>auto.offset.reset</code> decides where it starts. This cannot be undone.
      </p>
    </Dialog>
  );
}

export function DeleteOffsetsDialog({ group, topic }: { group: Group; topic: string }): JSX.Element {
  const ofTopic = ({ offsets }: Group) => offsets.filter((each) => each.topic === topic);
  const offsets = ofTopic(group);
  const submit: Submit = async (_, attempt) => {
    const isApplied = () => api.getGroup({ group: group.group }).then((now) => committedIn(ofTopic(now)) === 0, isNotFound);
    await attempt(api.deleteGroupOffsets({ group: group.group, topic }, ifMatch({ offsets: offsetsFact(offsets) })), isApplied);
    notify(`Deleted the offsets of group ${group.group} for ${topic}.`);
  };
  return (
    <Dialog title={`Delete offsets for ${topic}`} action="Delete offsets" isDangerous submit={submit}>
      <ResendWarning {...group} />
      <p>
        This deletes {formatCountOf(committedIn(offsets), 'committed offset')} of group {group.group}. If the group reads {topic} again, the
        setting <code>auto.offset.reset</code> of its consumers decides where it starts. This cannot be undone.
      </p>
    </Dialog>
  );
}

function ResendWarning({ group }: Group): JSX.Element | null {
  const warning = warnOfResendGroup(group);
  return warning === undefined ? null : <p class="notice warning">{warning}.</p>;
}

function committedIn(offsets: Group['offsets']): number {
  return offsets.filter(({ currentOffset }) => currentOffset !== null).length;
}
