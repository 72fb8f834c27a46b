import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { api } from '../../../api.ts';
import { ifMatch } from '../../../components/attempts.ts';
import { Dialog, type Submit } from '../../../components/dialog.tsx';
import { TextField } from '../../../components/field.tsx';
import { notify } from '../../../components/toasts.tsx';
import { formatCountOf } from '../../../format.ts';
import type { Topic } from '../types.ts';
import { shareOfMovedKeys } from './moved-keys.ts';

export function AddPartitions({ topic: { name, id, partitions } }: { topic: Topic }): JSX.Element {
  const [text, setText] = useState(String(partitions + 1));
  const count = Number(text);
  const isValid = Number.isInteger(count) && count > partitions;
  const submit: Submit = async (_, attempt) => {
    const isApplied = () => api.getTopic({ topic: name }).then((now) => now.id === id && now.partitions === count);
    await attempt(api.updateTopic({ topic: name, partitions: count }, ifMatch({ id, partitions })), isApplied);
    notify(`${name} now has ${formatCountOf(count, 'partition')}.`);
  };
  return (
    <Dialog title={`Add partitions to ${name}`} action="Add partitions" isComplete={isValid} submit={submit}>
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
