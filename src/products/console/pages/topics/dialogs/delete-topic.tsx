import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { formatBytes } from '#text';
import { api, useLoad } from '../../../api.ts';
import { Dialog } from '../../../components/dialog.tsx';
import { ErrorNotice } from '../../../components/error-notice.tsx';
import { TextField } from '../../../components/field.tsx';
import { formatCount, formatCountOf } from '../../../format.ts';
import type { Topic } from '../types.ts';

type Group = Awaited<ReturnType<typeof api.listTopicGroups>>['groups'][number];

export interface DeleteTopicProps {
  readonly topic: string;
  /** Deletes only the records, and keeps the topic. */
  readonly isOnlyRecords?: boolean;
  onDeleted(): void;
  onClose(): void;
}

const shownGroups = 8;

/** Dialog that deletes a topic or its records. Before the deletion, it shows what will be lost and which groups read the topic. */
export function DeleteTopic({ topic, isOnlyRecords = false, onDeleted, onClose }: DeleteTopicProps): JSX.Element {
  const [typed, setTyped] = useState('');
  const { data, error, reload } = useLoad(
    async (signal) => {
      const [totals, groups] = await Promise.all([
        api.getTopic({ topic, totals: true }, { signal }),
        api.listTopicGroups({ topic, limit: shownGroups }, { signal }),
      ]);
      return { totals, groups };
    },
    [topic],
  );
  const isEmpty = data !== undefined && Number(data.totals.records ?? 1) === 0;
  const submit = async () => {
    await (isOnlyRecords ? api.deleteRecords({ topic }) : api.deleteTopic({ topic }));
    onDeleted();
  };
  return (
    <Dialog
      title={isOnlyRecords ? `Empty ${topic}` : `Delete ${topic}`}
      action={isOnlyRecords ? 'Delete records' : 'Delete topic'}
      isDangerous
      isComplete={data !== undefined && (isEmpty || typed === topic)}
      submit={submit}
      onClose={onClose}
    >
      <ErrorNotice error={error} retry={reload} />
      {data === undefined && error === undefined && <p class="muted">Counting records...</p>}
      {data !== undefined && (
        <div class="notice warning">
          <ul>
            <li>{isOnlyRecords ? describeRecords(data.totals) : describeTopic(data.totals)}</li>
            {isOnlyRecords && <li>The topic and its settings remain. New records continue at the next offset.</li>}
            {data.totals.internal && <li>This is an internal topic. It holds the state of groups, transactions or schemas.</li>}
            <li>
              {data.groups.total === 0
                ? 'No group reads this topic.'
                : `${formatCountOf(data.groups.total, 'group')} ${data.groups.total === 1 ? 'reads' : 'read'} this topic: `}
              {data.groups.groups.map(describeGroup).join(', ')}
              {data.groups.total > shownGroups && ` and ${formatCountOf(data.groups.total - shownGroups, 'other')}`}
            </li>
          </ul>
        </div>
      )}
      {data !== undefined && !isEmpty && (
        <TextField
          label="Type the name of the topic to confirm"
          value={typed}
          autocomplete="off"
          onChange={setTyped}
          error={typed === '' || topic.startsWith(typed) ? undefined : `This does not match "${topic}".`}
        />
      )}
    </Dialog>
  );
}

function describeRecords({ records, bytes }: Topic): string {
  if (records === null || records === undefined)
    return 'All records will be deleted. Their number is unknown, because a partition has no leader.';
  if (Number(records) === 0) return 'The topic has no records.';
  const size = bytes === null ? '' : ` (${formatBytes(bytes)})`;
  return `${formatCount(records)} ${Number(records) === 1 ? 'record' : 'records'}${size} will be deleted. This cannot be undone.`;
}

function describeTopic(topic: Topic): string {
  return `The topic with its ${formatCountOf(topic.partitions, 'partition')} will be deleted. ${describeRecords(topic)}`;
}

function describeGroup({ group, lag }: Group): string {
  return Number(lag) > 0 ? `${group} (${formatCount(lag)} not read yet)` : group;
}
