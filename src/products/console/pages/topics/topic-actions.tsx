import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Icon } from '../../components/icon.tsx';
import { lazy } from '../../components/lazy.tsx';
import { notify } from '../../components/toasts.tsx';
import { formatCountOf } from '../../format.ts';
import { navigate, pathOf } from '../../router.tsx';
import type { Topic } from './types.ts';

const AddPartitions = lazy(() => import('./dialogs/add-partitions.tsx').then((module) => module.AddPartitions));
const CreateTopic = lazy(() => import('./dialogs/create-topic.tsx').then((module) => module.CreateTopic));
const DeleteTopic = lazy(() => import('./dialogs/delete-topic.tsx').then((module) => module.DeleteTopic));

type Action = 'add' | 'clone' | 'empty' | 'delete';

/** Buttons that change a topic. Each button opens a dialog that explains the consequences of the change. */
export function TopicActions({ topic, onChanged }: { topic: Topic; onChanged(): void }): JSX.Element {
  const [action, setAction] = useState<Action>();
  const { name } = topic;
  const close = () => setAction(undefined);
  return (
    <>
      <button type="button" onClick={() => setAction('add')}>
        <Icon name="add" />
        Add partitions
      </button>
      <button type="button" onClick={() => setAction('clone')}>
        <Icon name="copy" />
        Clone
      </button>
      <button type="button" onClick={() => setAction('empty')}>
        <Icon name="empty" />
        Empty
      </button>
      <button type="button" class="danger" onClick={() => setAction('delete')}>
        <Icon name="delete" />
        Delete
      </button>
      {action === 'add' && (
        <AddPartitions
          topic={topic}
          onAdded={(partitions) => {
            notify(`${name} now has ${formatCountOf(partitions, 'partition')}.`);
            onChanged();
          }}
          onClose={close}
        />
      )}
      {action === 'clone' && (
        <CreateTopic
          original={topic}
          onCreated={(created) => {
            notify(`Created ${created}.`);
            navigate(pathOf('topics', created));
          }}
          onClose={close}
        />
      )}
      {action === 'empty' && (
        <DeleteTopic
          topic={name}
          isOnlyRecords
          onDeleted={() => {
            notify(`Deleted the records of ${name}.`);
            onChanged();
          }}
          onClose={close}
        />
      )}
      {action === 'delete' && (
        <DeleteTopic
          topic={name}
          onDeleted={() => {
            notify(`Deleted ${name}.`);
            navigate('/topics');
          }}
          onClose={close}
        />
      )}
    </>
  );
}
