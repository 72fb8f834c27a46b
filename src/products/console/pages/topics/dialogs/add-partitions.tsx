import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { api } from '../../../api.ts';
import { Dialog } from '../../../components/dialog.tsx';
import { TextField } from '../../../components/field.tsx';
import { formatCountOf } from '../../../format.ts';
import type { Topic } from '../types.ts';
import { shareOfMovedKeys } from './moved-keys.ts';

export interface AddPartitionsProps {
  readonly topic: Topic;
  onAdded(partitions: number): void;
  onClose(): void;
}

export function AddPartitions({ topic: { name, partitions }, onAdded, onClose }: AddPartitionsProps): JSX.Element {
  const [text, setText] = useState(String(partitions + 1));
  const count = Number(text);
  const isValid = Number.isInteger(count) && count > partitions;
  const submit = async () => {
    await api.updateTopic({ topic: name, partitions: count });
    onAdded(count);
  };
  return (
    <Dialog title={`Add partitions to ${name}`} action="Add partitions" isComplete={isValid} submit={submit} onClose={onClose}>
      <TextField
        label="New number of partitions"
        type="number"
        min={partitions + 1}
        value={text}
        onChange={setText}
        error={isValid ? undefined : `Enter more than ${partitions}. Kafka cannot remove partitions.`}
      />
      {isValid && (
        <div class="notice warning">
          <ul>
            <li>
              The topic will have {formatCountOf(count, 'partition')} instead of {partitions}. This cannot be undone.
            </li>
            <li>
              About {Math.round(shareOfMovedKeys(partitions, count) * 100)}% of the keys move to another partition. Consumers may then read
              new records before older ones with the same key.
            </li>
            <li>Existing records stay where they are. Groups that read the topic rebalance.</li>
          </ul>
        </div>
      )}
    </Dialog>
  );
}
