import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { SelectField, TextField } from '../../../components/field.tsx';
import { Icon } from '../../../components/icon.tsx';
import { currentLocation, navigate } from '../../../router.tsx';
import { hasFilter, type RecordQuery, startOptions, writeQuery } from './record-query.ts';

/** Opens the records view with a different query, and puts the query into the URL. */
export function openQuery(query: RecordQuery): void {
  const { path, query: parameters } = currentLocation();
  navigate(path + writeQuery(query, parameters));
}

/** The form to search the records of a topic. Render it with a different key when the query changes. */
export function QueryBar({ query, onSearch }: { query: RecordQuery; onSearch(): void }): JSX.Element {
  const [draft, setDraft] = useState(query);
  const field = (name: Exclude<keyof RecordQuery, 'where'>) => ({
    value: draft[name],
    onChange: (value: string) => setDraft((previous) => ({ ...previous, [name]: value })),
  });
  const where = draft.where.length > 0 ? draft.where : [''];
  const isLive = query.from === 'live';
  const submit = (event: Event) => {
    event.preventDefault();
    openQuery(draft);
    onSearch();
  };
  const [hasConditions, setConditions] = useState([query.key, ...query.where, query.header].some((value) => value !== ''));
  return (
    <form class="query-bar" aria-label="Search records" onSubmit={submit}>
      {!isLive && <SelectField label="Order" options={startOptions} {...field('from')} />}
      {draft.from === 'time' && (
        <TextField
          label="Time"
          type="datetime-local"
          step="0.001"
          required
          value={toLocalTime(draft.time)}
          onChange={(value) => setDraft((previous) => ({ ...previous, time: value === '' ? '' : new Date(value).toISOString() }))}
        />
      )}
      {draft.from === 'offset' && <TextField label="Offset" type="number" min={0} required {...field('offset')} />}
      <div class="partition">
        <TextField
          label="Partition"
          placeholder="All"
          pattern="[0-9]+(,[0-9]+)*"
          title="For example 0 or 0,3"
          {...field('partition')}
          required={draft.from === 'offset'}
        />
      </div>
      <div class="text">
        <TextField label="Text" type="search" placeholder="In key, value or headers" {...field('text')} />
      </div>
      <button type="submit">{isLive ? 'Filter' : 'Search'}</button>
      <button type="button" aria-expanded={hasConditions} onClick={() => setConditions(!hasConditions)}>
        <Icon name="filter" />
        More filters
      </button>
      {hasFilter(query) && (
        <button type="button" onClick={() => openQuery({ ...query, key: '', keyBase64: '', text: '', where: [], header: '' })}>
          Clear filters
        </button>
      )}
      {hasConditions && (
        <div class="conditions">
          <TextField label="Key" hint="Must match the whole key" {...field('key')} />
          {where.map((condition, index) => (
            <TextField
              key={index}
              label={index === 0 ? 'JSON path' : `Condition ${index + 1}`}
              hint={index === 0 ? 'For example $.customer.country=NZ or $.price>=5' : undefined}
              value={condition}
              onChange={(value) => setDraft({ ...draft, where: where.with(index, value) })}
            />
          ))}
          <TextField label="Header" hint="For example type:paid" {...field('header')} />
        </div>
      )}
    </form>
  );
}

/** Converts ISO 8601 to the value of an input of type `datetime-local`. */
function toLocalTime(time: string): string {
  const date = new Date(time);
  if (Number.isNaN(date.getTime())) return '';
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, -1);
}
