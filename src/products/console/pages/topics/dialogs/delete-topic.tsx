import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { chunksOf, formatBytes } from '#text';
import { api, isNotFound, useLoad } from '../../../api.ts';
import { ifMatch } from '../../../components/attempts.ts';
import { Dialog, type Submit } from '../../../components/dialog.tsx';
import { ErrorNotice } from '../../../components/error-notice.tsx';
import { TextField } from '../../../components/field.tsx';
import { notify } from '../../../components/toasts.tsx';
import { formatCount, formatCountOf, formatMaxRecords } from '../../../format.ts';
import type { Topic } from '../types.ts';

type Partition = Awaited<ReturnType<typeof api.listPartitions>>['partitions'][number];
type Group = Awaited<ReturnType<typeof api.listTopicGroups>>['groups'][number];

export interface DeleteTopicProps {
  readonly topic: Topic;
  /** Deletes only the records, and keeps the topic. */
  readonly isOnlyRecords?: boolean;
  onDeleted(): void;
}

const shownGroups = 8;
/** Keeps the URL of a request short. */
const partitionsPerRequest = 200;

/** Dialog that deletes a topic or its records. Before the deletion, it shows what will be lost and which groups read the topic. */
export function DeleteTopic({ topic: { name: topic, id, internal }, isOnlyRecords = false, onDeleted }: DeleteTopicProps): JSX.Element {
  const [typed, setTyped] = useState('');
  const { data, error, reload } = useLoad(
    async (signal) => {
      const [{ partitions }, groups, settings] = await Promise.all([
        api.listPartitions({ topic }, { signal }),
        api.listTopicGroups({ topic, limit: shownGroups }, { signal }),
        // A user may delete records without the right to read the settings.
        isOnlyRecords ? api.getTopicConfig({ topic }, { signal }).catch(() => undefined) : undefined,
      ]);
      const policy = settings?.config.find(({ name }) => name === 'cleanup.policy')?.value ?? 'delete';
      return { partitions, groups, refusal: isOnlyRecords ? findRefusal(partitions, policy) : undefined };
    },
    [topic],
  );
  const isEmpty = data !== undefined && countOffsets(data.partitions) === 0;
  const submit: Submit = async (signal, attempt) => {
    if (isOnlyRecords) {
      // Delete only up to the ends that the user has seen. A retry then deletes nothing more.
      const ends = data!.partitions.map(({ partition, latestOffset }) => `${partition}:${latestOffset}`);
      for (const some of chunksOf(ends, partitionsPerRequest))
        await api.deleteRecords({ topic, ends: String(some) }, { signal, ...ifMatch({ id }) });
    } else {
      // The user has not typed the name of an empty topic, so it must still be empty.
      const isApplied = () => api.getTopic({ topic }).then((now) => now.id !== id, isNotFound);
      await attempt(api.deleteTopic({ topic }, ifMatch({ id, ...(isEmpty && { empty: true }) })), isApplied);
    }
    notify(isOnlyRecords ? `Deleted the records of ${topic}.` : `Deleted ${topic}.`);
    onDeleted();
  };
  const isPossible = data !== undefined && data.refusal === undefined;
  return (
    <Dialog
      title={isOnlyRecords ? `Empty ${topic}` : `Delete ${topic}`}
      action={isOnlyRecords ? 'Delete records' : 'Delete topic'}
      isDangerous
      isComplete={isPossible && (isEmpty || typed === topic)}
      submit={submit}
    >
      <ErrorNotice error={error} retry={reload} />
      {data === undefined && error === undefined && <p class="muted">Counting records...</p>}
      {data?.refusal !== undefined && (
        <p class="notice bad" role="alert">
          {data.refusal}
        </p>
      )}
      {isPossible && (
        <div class="notice warning">
          <ul>
            <li>{isOnlyRecords ? describeRecords(data.partitions) : describeTopic(data.partitions)}</li>
            {isOnlyRecords && <li>The topic and its settings remain, as do records that arrive from now on.</li>}
            {internal && <li>This is an internal topic. It holds the state of groups, transactions or schemas.</li>}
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
      {isPossible && !isEmpty && (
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

/** Says why the topic cannot be emptied, if it cannot. */
function findRefusal(partitions: readonly Partition[], policy: string): string | undefined {
  if (!policy.includes('delete'))
    return `This topic cannot be emptied, because its cleanup.policy is "${policy}". First add "delete" to it, under Settings.`;
  return countOffsets(partitions) === undefined ? 'This topic cannot be emptied while a partition has no leader.' : undefined;
}

/** The offsets in use, which include markers and compacted records. Undefined while a partition has no leader. */
function countOffsets(partitions: readonly Partition[]): number | undefined {
  if (partitions.some(({ earliestOffset, latestOffset }) => earliestOffset === null || latestOffset === null)) return undefined;
  return partitions.reduce((sum, { earliestOffset, latestOffset }) => sum + Number(latestOffset) - Number(earliestOffset), 0);
}

function describeRecords(partitions: readonly Partition[]): string {
  const count = countOffsets(partitions);
  if (count === undefined) return 'All records will be deleted. Their number is unknown, because a partition has no leader.';
  if (count === 0) return 'The topic has no records.';
  const bytes = partitions.reduce((sum, each) => sum + Number(each.bytes ?? Number.NaN), 0);
  return `This deletes ${formatMaxRecords(count)}${Number.isNaN(bytes) ? '' : ` (${formatBytes(bytes)})`}. It cannot be undone.`;
}

function describeTopic(partitions: readonly Partition[]): string {
  return `The topic with its ${formatCountOf(partitions.length, 'partition')} will be deleted. ${describeRecords(partitions)}`;
}

function describeGroup({ group, lag }: Group): string {
  return Number(lag) > 0 ? `${group} (${formatCount(lag)} not read yet)` : group;
}
