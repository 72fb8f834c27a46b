import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { offsetsFact } from '#text';
import { api, statusApi, useLoad } from '../../../api.ts';
import { ifMatch, isRefusal } from '../../../components/attempts.ts';
import { Dialog, type Submit } from '../../../components/dialog.tsx';
import { SelectField, TextField } from '../../../components/field.tsx';
import { LoadResult } from '../../../components/load-result.tsx';
import { notify } from '../../../components/toasts.tsx';
import { formatCountOf } from '../../../format.ts';
import { ConnectedMembers, useStoppedGroup } from '../connected-members.tsx';
import type { Group } from '../types.ts';
import { ResetPreview } from './reset-preview.tsx';
import { parsePartitions, type ResetForm, targets, toReset } from './reset-target.ts';

export interface ResetDialogProps {
  readonly group: Group;
  /** The topic that is selected initially (default: all). */
  readonly topic?: string;
}

/** Resets the offsets of a group. Before the reset, shows the new offsets and the records at those offsets. */
export function ResetDialog({ group: opened, topic = '' }: ResetDialogProps): JSX.Element {
  const group = useStoppedGroup(opened);
  const [form, update] = useState<ResetForm>({ topic, partitions: '', to: 'earliest', time: '', count: '', offset: '' });
  const set = (name: keyof ResetForm) => (value: string) => update((previous) => ({ ...previous, [name]: value }));
  const isEmpty = group.members.length === 0;
  const request = isEmpty ? toReset(form, group.offsets) : undefined;
  const { data, error, reload } = useLoad(
    // Retry only once, because each attempt waits for seconds if a partition has no leader.
    async (signal) => request && statusApi.resetGroupOffsets({ group: group.group, dryRun: true, ...request }, { signal }),
    [JSON.stringify(request)],
  );
  const plan = data?.offsets;
  const submit: Submit = async (_, attempt) => {
    // Commit exactly the offsets that the preview has shown, because the end of a partition may have moved since then.
    const offsets = plan!.map((each) => ({ topic: each.topic, partition: each.partition, offset: Number(each.newOffset) }));
    await attempt(api.resetGroupOffsets({ group: group.group, offsets }, ifMatch({ offsets: offsetsFact(plan!) })), async () => {
      const now = await api.resetGroupOffsets({ group: group.group, dryRun: true, offsets });
      return now.offsets.every(({ currentOffset, newOffset }) => currentOffset === newOffset);
    }).catch((thrown: unknown) => {
      // Plan anew, because the broker would refuse the same plan again.
      if (isRefusal(thrown)) reload();
      throw thrown;
    });
    notify(`Reset ${formatCountOf(offsets.length, 'offset')} of group ${group.group}.`);
  };
  const topics = [...new Set(group.offsets.map((each) => each.topic))];
  return (
    <Dialog
      title={`Reset offsets of ${group.group}`}
      action="Reset offsets"
      isWide
      isComplete={plan !== undefined && plan.length > 0}
      submit={submit}
    >
      <ConnectedMembers group={group} />
      <div class="reset-options">
        <SelectField
          label="Topic"
          value={form.topic}
          options={{ '': 'All topics', ...Object.fromEntries(topics.map((each) => [each, each])) }}
          onChange={set('topic')}
        />
        {form.topic !== '' && (
          <TextField
            label="Partitions"
            placeholder="All"
            value={form.partitions}
            onChange={set('partitions')}
            error={parsePartitions(form.partitions) === undefined ? 'Use a list such as 0, 2-4.' : undefined}
          />
        )}
      </div>
      <div class="reset-options">
        <SelectField label="New position" value={form.to} options={targets} onChange={set('to')} />
        {form.to === 'time' && (
          <TextField
            label="Time"
            type="datetime-local"
            step="1"
            hint="In your time zone. The group continues with the first record at or after this time."
            value={form.time}
            onChange={set('time')}
          />
        )}
        {(form.to === 'back' || form.to === 'forward') && (
          <TextField label="Offsets per partition" type="number" min="0" value={form.count} onChange={set('count')} />
        )}
        {form.to === 'offset' && <TextField label="Offset" type="number" min="0" value={form.offset} onChange={set('offset')} />}
      </div>
      {request !== undefined && <LoadResult data={data} error={error} retry={reload} what="new offsets" />}
      {plan !== undefined && <ResetPreview plan={plan} />}
    </Dialog>
  );
}
