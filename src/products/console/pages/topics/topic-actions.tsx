import type { JSX } from 'preact';
import { Icon } from '../../components/icon.tsx';
import { lazy } from '../../components/lazy.tsx';
import { openDialog } from '../../components/open-dialog.tsx';
import { notify } from '../../components/toasts.tsx';
import { navigate, pathOf } from '../../router.tsx';
import type { Topic } from './types.ts';

const AddPartitions = lazy(() => import('./dialogs/add-partitions.tsx').then((module) => module.AddPartitions));
const CreateTopic = lazy(() => import('./dialogs/create-topic.tsx').then((module) => module.CreateTopic));
const DeleteTopic = lazy(() => import('./dialogs/delete-topic.tsx').then((module) => module.DeleteTopic));

/** Buttons that change a topic. Each button opens a dialog that explains the consequences of the change. */
export function TopicActions({ topic, onChanged }: { topic: Topic; onChanged(): void }): JSX.Element {
  const openClone = (created: string) => {
    notify(`Created ${created}.`);
    navigate(pathOf('topics', created));
  };
  return (
    <>
      <button type="button" onClick={() => openDialog(<AddPartitions topic={topic} />, onChanged)}>
        <Icon name="add" />
        Add partitions
      </button>
      <button type="button" onClick={() => openDialog(<CreateTopic original={topic} onCreated={openClone} />)}>
        <Icon name="copy" />
        Clone
      </button>
      <button type="button" onClick={() => openDialog(<DeleteTopic topic={topic} isOnlyRecords onDeleted={onChanged} />)}>
        <Icon name="empty" />
        Empty
      </button>
      <button type="button" class="danger" onClick={() => openDialog(<DeleteTopic topic={topic} onDeleted={() => navigate('/topics')} />)}>
        <Icon name="delete" />
        Delete
      </button>
    </>
  );
}
