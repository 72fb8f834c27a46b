import type { JSX } from 'preact';
import { api } from '../../api.ts';
import { Dialog } from '../../components/dialog.tsx';
import { notify } from '../../components/toasts.tsx';
import { formatCountOf } from '../../format.ts';
import { ConnectedMembers } from './connected-members.tsx';
import type { Group } from './types.ts';

export function DeleteGroupDialog({ group, onDeleted, onClose }: { group: Group; onDeleted(): void; onClose(): void }): JSX.Element {
  const name = group.group;
  const submit = async () => {
    await api.deleteGroup({ group: name });
    notify(`Deleted group ${name}.`);
    onDeleted();
  };
  return (
    <Dialog
      title={`Delete group ${name}`}
      action="Delete group"
      isDangerous
      isComplete={group.members.length === 0}
      submit={submit}
      onClose={onClose}
    >
      <ConnectedMembers group={group} />
      <p>
        This deletes {formatCountOf(committedIn(group.offsets), 'committed offset')}. Records are not deleted. If a consumer joins a group
        with this name again, its setting <code>auto.offset.reset</code> decides where it starts. This cannot be undone.
      </p>
    </Dialog>
  );
}

export function DeleteOffsetsDialog({ group, topic, onClose }: { group: Group; topic: string; onClose(): void }): JSX.Element {
  const submit = async () => {
    await api.deleteGroupOffsets({ group: group.group, topic });
    notify(`Deleted the offsets of group ${group.group} for ${topic}.`);
  };
  const offsets = group.offsets.filter((each) => each.topic === topic);
  return (
    <Dialog title={`Delete offsets for ${topic}`} action="Delete offsets" isDangerous submit={submit} onClose={onClose}>
      <p>
        This deletes {formatCountOf(committedIn(offsets), 'committed offset')} of group {group.group}. If the group reads {topic} again, the
        setting <code>auto.offset.reset</code> of its consumers decides where it starts. This cannot be undone.
      </p>
    </Dialog>
  );
}

function committedIn(offsets: Group['offsets']): number {
  return offsets.filter(({ currentOffset }) => currentOffset !== null).length;
}
