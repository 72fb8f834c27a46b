import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { formatBytes, keptPartition, originOfDeadLetter } from '#text';
import { Choice } from '../../../../components/choice.tsx';
import { Dialog } from '../../../../components/dialog.tsx';
import { SelectField } from '../../../../components/field.tsx';
import { notify } from '../../../../components/toasts.tsx';
import { TopicField } from '../../../../components/topic-field.tsx';
import { formatCountOf } from '../../../../format.ts';
import { SendBackDialog } from '../../../dead-letters/send-back-dialog.tsx';
import type { ShownRecord } from '../shown-record.ts';
import { type NewRecord, sizeOf } from './new-record.ts';
import { RecordWriter } from './record-writer.ts';
import { useDestination } from './use-destination.tsx';
import { usePartitionCount } from './use-partition-count.ts';

export interface ResendDialogProps {
  /** The records to resend. They all come from the same topic. */
  readonly records: readonly ShownRecord[];
  onSent(): void;
}

/** Writes records again: to the same topic, to another topic, or, for dead letters, to their original topic. */
export default function ResendDialog({ records, onSent }: ResendDialogProps): JSX.Element {
  const hasDeadLetters = useMemo(() => records.some(({ headers }) => originOfDeadLetter(headers) !== undefined), [records]);
  const [isBack, setBack] = useState(hasDeadLetters);
  const [topic, setTopic] = useState(records[0]!.topic);
  const [keeps, setKeeps] = useState<Keeps>({ keepsTimestamp: false, keepsErrorHeaders: true });
  const partitions = usePartitionCount(topic);
  const plan = useMemo(() => planResend(records, topic, partitions, keeps), [records, topic, partitions, keeps]);
  const kept = plan.every(({ partition }) => partition !== undefined) ? new Set(plan.map(({ partition }) => partition)) : undefined;
  // After an error, the same writer continues with the records that are still missing.
  const writer = useMemo(() => new RecordWriter(plan), [plan]);
  const destination = useDestination(topic);
  const submit = async (signal: AbortSignal) => {
    await destination.check();
    await writer.run({ signal });
    notify(`Wrote ${formatCountOf(plan.length, 'record')}.`);
    onSent();
  };
  const target = hasDeadLetters && (
    <SelectField
      label="Write to"
      value={isBack ? 'back' : 'other'}
      options={{ back: 'The original topic (from the headers)', other: 'Another topic' }}
      onChange={(value) => setBack(value === 'back')}
    />
  );
  if (isBack)
    return (
      <SendBackDialog topic={records[0]!.topic} records={records} onSent={onSent}>
        {target}
      </SendBackDialog>
    );
  return (
    <Dialog title={`Resend ${formatCountOf(records.length, 'record')}`} action="Resend" isComplete={topic !== ''} submit={submit}>
      {target}
      <TopicField value={topic} onChange={setTopic} />
      <Choice
        label="Keep the partition"
        isChosen={kept !== undefined}
        onChange={(keepsPartition) => setKeeps({ ...keeps, keepsPartition })}
      />
      <Choice
        label="Keep the timestamp"
        isChosen={keeps.keepsTimestamp}
        onChange={(keepsTimestamp) => setKeeps({ ...keeps, keepsTimestamp })}
      />
      {hasDeadLetters && (
        <Choice
          label="Keep the headers that describe the error"
          isChosen={keeps.keepsErrorHeaders}
          onChange={(keepsErrorHeaders) => setKeeps({ ...keeps, keepsErrorHeaders })}
        />
      )}
      <div class="notice" role="status">
        <div>
          Writes {formatCountOf(plan.length, 'record')} to <strong>{topic}</strong>
          {kept?.size === 1 && `, partition ${plan[0]!.partition}`}.
        </div>
        <div>
          Keys and values stay as they are ({formatBytes(plan.reduce((sum, record) => sum + sizeOf(record), 0))}). The existing records stay
          in {records[0]!.topic}.
        </div>
      </div>
      {destination.question}
    </Dialog>
  );
}

interface Keeps {
  /** Whether the records keep their partitions. Undefined until the user chooses; until then, `keptPartition` decides. */
  readonly keepsPartition?: boolean;
  readonly keepsTimestamp: boolean;
  readonly keepsErrorHeaders: boolean;
}

/** Builds the records to resend: copies of `records` for the topic that the user has chosen. */
function planResend(records: readonly ShownRecord[], topic: string, partitions: number | undefined, options: Keeps): NewRecord[] {
  return records.map((record) => {
    const { key, value, headers, partition, timestamp } = record;
    const kept = options.keepsPartition === false ? undefined : keptPartition(record, { topic, key }, partitions);
    const origin = options.keepsErrorHeaders ? undefined : originOfDeadLetter(headers);
    return {
      topic,
      key,
      value,
      headers: headers.filter(([name]) => !origin?.isAdded(name)),
      partition: kept ?? (options.keepsPartition ? partition : undefined),
      timestamp: options.keepsTimestamp && Number(timestamp) >= 0 ? Number(timestamp) : undefined,
    };
  });
}
