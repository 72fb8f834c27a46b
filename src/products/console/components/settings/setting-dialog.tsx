import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { parseSetting } from '#text';
import { useLoad } from '../../api.ts';
import { untilTypingPauses } from '../../typing.ts';
import { Dialog } from '../dialog.tsx';
import { SettingField } from './setting-field.tsx';
import type { Setting, SettingsListProps } from './types.ts';

export interface SettingDialogProps extends Pick<SettingsListProps, 'change' | 'findConsequences' | 'onChanged'> {
  readonly setting: Setting;
  /** Whether the setting overrides its default, so that it can be reset. */
  readonly isChanged: boolean;
  onClose(): void;
}

/** Changes one setting. The server checks the value while the user types. */
export function SettingDialog(props: SettingDialogProps): JSX.Element {
  const { setting, isChanged, change, findConsequences, onChanged, onClose } = props;
  const { name, default: defaultValue, documentation } = setting;
  const initial = isChanged ? (setting.value ?? '') : '';
  const [text, setText] = useState(initial);
  const value = parseSetting(name, text.trim()).value;
  const {
    data: consequences,
    error,
    isLoading,
  } = useLoad(
    async (signal) => {
      if (value === initial) return undefined;
      await untilTypingPauses(signal);
      await change(name, value || null, { dryRun: true });
      return findConsequences?.(name, value || (defaultValue ?? ''));
    },
    [value],
  );
  const submit = async () => {
    await change(name, value || null, { dryRun: false });
    onChanged();
  };
  return (
    <Dialog
      title={`Change ${name}`}
      action={value === '' && isChanged ? 'Reset to default' : 'Save'}
      isDangerous={consequences !== undefined}
      isComplete={value !== initial && !isLoading && error === undefined}
      submit={submit}
      onClose={onClose}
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
      {consequences !== undefined && error === undefined && (
        <div class="notice warning" role="status">
          {consequences}
        </div>
      )}
    </Dialog>
  );
}
