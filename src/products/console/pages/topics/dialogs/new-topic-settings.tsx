import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { api } from '../../../api.ts';
import { SettingField } from '../../../components/settings/setting-field.tsx';

type NewTopicSetting = NonNullable<Awaited<ReturnType<typeof api.createTopic>>['config']>[number];

export interface NewTopicSettingsProps {
  /** All settings with their defaults. */
  readonly defaults: readonly NewTopicSetting[];
  /** Input of the user, by setting name. */
  readonly values: Readonly<Record<string, string>>;
  /** Settings to show first, in addition to the common ones. */
  readonly changed: readonly string[];
  onChange(values: Readonly<Record<string, string>>): void;
}

/** The settings that most users look for. */
const common = ['cleanup.policy', 'retention.ms', 'retention.bytes'];

/** Form for the settings of a new topic. Shows common and changed settings first, and the others on request. */
export function NewTopicSettings({ defaults, values, changed, onChange }: NewTopicSettingsProps): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const toField = ({ name, value, documentation }: NewTopicSetting) => (
    <SettingField
      key={name}
      name={name}
      value={values[name] ?? ''}
      defaultValue={value}
      documentation={documentation}
      onChange={(text) => onChange({ ...values, [name]: text })}
    />
  );
  const isFirst = ({ name }: NewTopicSetting) => common.includes(name) || changed.includes(name);
  const others = defaults.filter((setting) => !isFirst(setting));
  return (
    <>
      {defaults.filter(isFirst).map(toField)}
      {others.length > 0 && (
        <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
          <summary>{others.length} more settings</summary>
          {isOpen && others.map(toField)}
        </details>
      )}
    </>
  );
}
