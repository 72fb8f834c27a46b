import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { parseSetting } from '#text';
import { useLoad } from '../../api.ts';
import { untilTypingPauses } from '../../typing.ts';
import { ifMatch, isRefusal } from '../attempts.ts';
import { Dialog, type Submit } from '../dialog.tsx';
import { notify } from '../toasts.tsx';
import { SettingField } from './setting-field.tsx';
import type { Setting, SettingsListProps } from './types.ts';

const maxListedLosses = 10;

/** Changes one setting. The server checks the value while the user types. */
export function SettingDialog({ setting, owner, read, check, change, topicId }: SettingsListProps & { setting: Setting }): JSX.Element {
  const isChanged = setting.source === owner;
  const { name, default: defaultValue, documentation } = setting;
  const initial = isChanged ? (setting.value ?? '') : '';
  const [text, setText] = useState(initial);
  const value = parseSetting(name, text.trim()).value;
  const config = { [name]: value || null };
  const { data, error, isLoading, reload } = useLoad(
    async (signal) => {
      if (value === initial) return undefined;
      await untilTypingPauses(signal);
      return check(config);
    },
    [value],
  );
  const losses = data?.losses ?? [];
  const submit: Submit = async (_, attempt) => {
    const shown = { [name]: initial, ...(topicId && { topicId }), ...(losses.length === 0 && { deletesRecords: false }) };
    const ownValue = async () => (await read()).find((each) => each.name === name && each.source === owner)?.value ?? '';
    await attempt(change(config, ifMatch(shown)), async () => (await ownValue()) === value).catch((thrown: unknown) => {
      // Check again, because the change may delete records by now.
      if (isRefusal(thrown)) reload();
      throw thrown;
    });
    notify(`Changed ${name}.`);
  };
  return (
    <Dialog
      title={`Change ${name}`}
      action={value === '' && isChanged ? 'Reset to default' : 'Save'}
      isDangerous={losses.length > 0}
      isComplete={value !== initial && !isLoading && error === undefined}
      submit={submit}
    >
      <SettingField
        name={name}
        label="Value"
        value={text}
        defaultValue={defaultValue}
        documentation={documentation}
        error={error?.message}
        onChange={setText}
      />
      {isChanged && text !== '' && (
        <button type="button" class="plain" onClick={() => setText('')}>
          Use default
        </button>
      )}
      {losses.length > 0 && (
        <div class="notice warning" role="status">
          This cannot be undone. The brokers will delete:
          <ul>
            {losses.slice(0, maxListedLosses).map((loss) => (
              <li key={loss}>{loss}</li>
            ))}
            {losses.length > maxListedLosses && <li>and {losses.length - maxListedLosses} more</li>}
          </ul>
        </div>
      )}
    </Dialog>
  );
}
