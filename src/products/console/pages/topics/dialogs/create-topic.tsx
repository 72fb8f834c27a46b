import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { type CopyProgress, KafkaHttpError } from '#http/client/index.ts';
import { parseSetting } from '#text';
import { api, useLoad } from '../../../api.ts';
import { isRefusal } from '../../../components/attempts.ts';
import { Choice } from '../../../components/choice.tsx';
import { Dialog, type Submit } from '../../../components/dialog.tsx';
import { ErrorNotice } from '../../../components/error-notice.tsx';
import { TextField } from '../../../components/field.tsx';
import { formatCountOf } from '../../../format.ts';
import { untilTypingPauses } from '../../../typing.ts';
import type { Topic } from '../types.ts';
import { NewTopicSettings } from './new-topic-settings.tsx';
import { requestCopy } from './request-copy.ts';

export interface CreateTopicProps {
  /** An existing topic from which the new topic gets its partition count, replication factor and settings. */
  readonly original?: Topic;
  onCreated(name: string): void;
}

/** Maps an error to the form field at which it is shown. All other errors are shown below the form. */
const fieldOfError: Readonly<Record<string, 'name' | 'partitions' | 'replicas'>> = {
  TOPIC_ALREADY_EXISTS: 'name',
  INVALID_TOPIC_EXCEPTION: 'name',
  TOPIC_AUTHORIZATION_FAILED: 'name',
  INVALID_PARTITIONS: 'partitions',
  INVALID_REPLICATION_FACTOR: 'replicas',
};

/** Creates a topic. The server checks all fields while the user types. */
export function CreateTopic({ original, onCreated }: CreateTopicProps): JSX.Element {
  const [name, setName] = useState(original === undefined ? '' : `${original.name}-copy`);
  const [partitions, setPartitions] = useState(String(original?.partitions ?? ''));
  const [replicas, setReplicas] = useState(String(original?.replicationFactor ?? ''));
  const [settings, setSettings] = useState<Readonly<Record<string, string>>>({});
  const cloned = useLoad(async (signal) => original && changedSettings(original.name, signal), []);
  useEffect(() => {
    if (cloned.data !== undefined) setSettings(cloned.data);
  }, [cloned.data]);
  // Load the defaults with a dry run of a topic creation. The dry run needs a topic name that is not in use.
  const defaults = useLoad((signal) => api.createTopic({ name: `new-topic-${Date.now()}`, dryRun: true }, { signal }), []).data;
  const changes = Object.entries(settings).flatMap(([setting, text]) =>
    text === '' ? [] : [[setting, parseSetting(setting, text.trim()).value]],
  );
  const topic = {
    name,
    ...(partitions !== '' && { partitions: Number(partitions) }),
    ...(replicas !== '' && { replicationFactor: Number(replicas) }),
    ...(changes.length > 0 && { config: Object.fromEntries(changes) }),
  };
  const { error } = useLoad(
    async (signal) => {
      if (name === '') return;
      await untilTypingPauses(signal);
      await api.createTopic({ ...topic, dryRun: true }, { signal });
    },
    [JSON.stringify(topic)],
  );
  const field = error instanceof KafkaHttpError ? fieldOfError[error.code] : undefined;
  const [copiesRecords, setCopiesRecords] = useState(false);
  // The server decides whether the topic is the target of an earlier copy. It refuses a topic with other records.
  const continues = copiesRecords && error instanceof KafkaHttpError && error.code === 'TOPIC_ALREADY_EXISTS';
  const errorOf = (each: typeof field) => (each === field && !continues ? error?.message : undefined);
  const hasTooFewPartitions = copiesRecords && Number(partitions || defaults?.partitions) < original!.partitions;
  /** Undefined until the topic exists. */
  const [progress, setProgress] = useState<Pick<CopyProgress, 'part' | 'copied' | 'note'>>();
  const submit: Submit = async (signal, attempt) => {
    if (copiesRecords && (await api.getTopic({ topic: original!.name })).id !== original!.id)
      throw new Error(`The topic ${original!.name} was deleted and created again in the meantime.`);
    const isApplied = () => api.getTopic({ topic: name }).then((now) => now.partitions === (topic.partitions ?? now.partitions));
    if (progress === undefined && !continues) await attempt(api.createTopic(topic), isApplied);
    if (copiesRecords) {
      setProgress({ part: 0, copied: 0 });
      await requestCopy(original!.name, name, signal, setProgress);
    }
    onCreated(name);
  };
  if (progress !== undefined)
    return (
      <Dialog title={`Copy records to ${name}`} action="Continue" submit={submit}>
        <p role="status">
          <progress aria-label="Part of the records that was read" value={progress.part} /> {formatCountOf(progress.copied, 'record')}{' '}
          copied in this attempt. {progress.note}
        </p>
        <p class="muted">
          The new topic exists. Cancel stops the copy, and the topic keeps the records copied so far. To continue later, clone to the same
          name.
        </p>
      </Dialog>
    );
  return (
    <Dialog
      title={original === undefined ? 'Create topic' : `Clone ${original.name}`}
      action={continues ? 'Continue the copy' : 'Create topic'}
      isWide
      isComplete={name !== '' && (continues || !isRefusal(error)) && !cloned.isLoading && !hasTooFewPartitions}
      submit={submit}
    >
      {original !== undefined && (
        <p>
          {continues
            ? `${name} already exists. It keeps its settings, and gets the records that it still lacks.`
            : 'The new topic gets the same partitions, replicas and settings.'}
        </p>
      )}
      <TextField label="Name" value={name} autocomplete="off" required autofocus onChange={setName} error={errorOf('name')} />
      <div class="field-row">
        <TextField
          label="Partitions"
          type="number"
          min={1}
          value={partitions}
          placeholder={String(defaults?.partitions ?? '')}
          hint="Each partition is read by one member of a group at a time."
          onChange={setPartitions}
          error={hasTooFewPartitions ? `Copied records keep their partition. Use at least ${original!.partitions}.` : errorOf('partitions')}
        />
        <TextField
          label="Replicas"
          type="number"
          min={1}
          value={replicas}
          placeholder={String(defaults?.replicationFactor ?? '')}
          hint="Number of brokers that store each record."
          onChange={setReplicas}
          error={errorOf('replicas')}
        />
      </div>
      {original !== undefined && Number(original.records) > 0 && (
        <Choice
          label={`Copy the records with keys, values${settings['message.timestamp.type'] === 'LogAppendTime' ? ' and headers' : ', headers and timestamps'}. They get new offsets. Later records and the offsets of groups are not copied.`}
          isChosen={copiesRecords}
          onChange={setCopiesRecords}
        />
      )}
      <NewTopicSettings
        defaults={defaults?.config ?? []}
        values={settings}
        changed={Object.keys(cloned.data ?? {})}
        onChange={setSettings}
      />
      <ErrorNotice error={cloned.error ?? (field === undefined ? error : undefined)} />
    </Dialog>
  );
}

/** Returns the settings that the topic overrides. */
async function changedSettings(topic: string, signal: AbortSignal): Promise<Record<string, string>> {
  const { config: settings } = await api.getTopicConfig({ topic, changed: true }, { signal });
  return Object.fromEntries(settings.flatMap(({ name, value, source }) => (source === 'topic' && value !== null ? [[name, value]] : [])));
}
