import type { JSX } from 'preact';
import { useId } from 'preact/hooks';
import { api, useLoad } from '../api.ts';
import { Field } from './field.tsx';

const maxSuggestions = 20;

/** A field for the name of a topic. Suggests topics that contain the text. */
export function TopicField({
  value,
  error,
  onChange,
}: {
  value: string;
  error?: string | undefined;
  onChange(value: string): void;
}): JSX.Element {
  const listId = useId();
  const { data } = useLoad((signal) => api.listTopics({ search: value, limit: maxSuggestions }, { signal }), [value]);
  return (
    <Field label="Topic" error={error}>
      {(field) => (
        <>
          <input
            {...field}
            list={listId}
            autocomplete="off"
            value={value}
            onInput={({ currentTarget }) => onChange(currentTarget.value.trim())}
          />
          <datalist id={listId}>
            {data?.topics.map(({ name }) => (
              <option key={name} value={name} />
            ))}
          </datalist>
        </>
      )}
    </Field>
  );
}
