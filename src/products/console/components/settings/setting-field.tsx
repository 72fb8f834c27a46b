import type { JSX } from 'preact';
import { explainSetting, formatSetting, parseSetting, settingExamples } from '#text';
import { SelectField, TextField } from '../field.tsx';
import { choicesOf } from './setting-values.ts';

export interface SettingFieldProps {
  readonly name: string;
  /** Text of the label. Default: the name of the setting. */
  readonly label?: string;
  /** Input of the user. Empty for the default. */
  readonly value: string;
  readonly defaultValue: string | null;
  readonly documentation?: string | null;
  readonly error?: string | undefined;
  onChange(value: string): void;
}

/** A control for a setting: a list if only some values are valid, otherwise a text field that accepts units. */
export function SettingField(props: SettingFieldProps): JSX.Element {
  const { name, label = name, value, defaultValue, documentation, error, onChange } = props;
  const choices = choicesOf(name, defaultValue);
  if (choices !== undefined) {
    const options = { '': `Default (${defaultValue ?? 'none'})`, ...Object.fromEntries(choices.map((choice) => [choice, choice])) };
    return (
      <SelectField label={label} hint={documentation ?? undefined} error={error} value={value} options={options} onChange={onChange} />
    );
  }
  const given = parseSetting(name, value.trim()).value;
  const isDefault = value === '';
  const meaning = isDefault || explainSetting(name, given) !== undefined ? withMeaning(name, isDefault ? defaultValue : given) : undefined;
  return (
    <TextField
      label={label}
      hint={
        <>
          {documentation} {meaning !== undefined && <strong>{`${isDefault ? 'Default: ' : ''}${meaning}.`}</strong>} {settingExamples(name)}
        </>
      }
      error={error}
      value={value}
      placeholder={defaultValue ?? ''}
      autocomplete="off"
      onChange={onChange}
    />
  );
}

/** Formats a stored setting value for display, together with its meaning. An empty value becomes `none`. */
function withMeaning(name: string, value: string | null): string {
  return value === null || value === '' ? 'none' : formatSetting(name, value);
}
