import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { explainSetting, parseSetting, settingExamples } from '#text';
import { api } from '../../../api.ts';
import { type Attempt, ifMatch, onlyCreate } from '../../../components/attempts.ts';
import { Dialog, type Submit } from '../../../components/dialog.tsx';
import { SelectField, TextField } from '../../../components/field.tsx';
import { notify } from '../../../components/toasts.tsx';
import { describeClients, formatQuota, type QuotaClients, quotaKinds } from './quota-names.ts';

export interface Quota {
  readonly clients: QuotaClients;
  readonly quotas: Readonly<Record<string, number>>;
}

/** The scopes of a quota. `types` lists the entity types for which the user must enter a name. */
const scopes = {
  user: { text: 'A user', types: ['user'] },
  client: { text: 'A client id', types: ['client-id'] },
  both: { text: 'A user with a client id', types: ['user', 'client-id'] },
  ip: { text: 'An IP address', types: ['ip'] },
} as const;

const labels = { user: 'User', 'client-id': 'Client id', ip: 'IP address' } as const;

/** Sets the quotas of some clients. @param quota the quota to edit; missing for a new quota */
export function QuotaDialog({ quota }: { quota?: Quota }): JSX.Element {
  const [scope, setScope] = useState('user');
  const [names, setNames] = useState<Readonly<Record<string, string>>>({});
  const [values, setValues] = useState<Readonly<Record<string, string>>>(() =>
    Object.fromEntries(Object.entries(quota?.quotas ?? {}).map(([name, value]) => [name, String(value)])),
  );
  const { types } = scopes[scope as keyof typeof scopes];
  const clients: QuotaClients = quota?.clients ?? Object.fromEntries(types.map((type) => [type, names[type]?.trim() || null]));
  const kinds = Object.entries(quotaKinds).filter(([name]) => (name === 'connection_creation_rate') === (clients.ip !== undefined));
  const changes: Record<string, string | null> = {};
  for (const [name] of kinds) {
    const value = values[name]?.trim() ?? '';
    if (value !== '') changes[name] = value;
    else if (quota?.quotas[name] !== undefined) changes[name] = null;
  }
  const submit: Submit = async (_, attempt) => {
    await updateQuotas(clients, quota?.quotas, changes, attempt);
    notify(`Changed quotas: ${describeClients(clients)}.`);
  };
  return (
    <Dialog
      title={quota === undefined ? 'Set quota' : `Quotas: ${describeClients(clients)}`}
      action="Set quota"
      isComplete={Object.keys(changes).length > 0}
      submit={submit}
    >
      {quota === undefined && (
        <>
          <SelectField
            label="Applies to"
            value={scope}
            options={Object.fromEntries(Object.entries(scopes).map(([name, { text }]) => [name, text]))}
            onChange={setScope}
          />
          {types.map((type) => (
            <TextField
              key={type}
              label={labels[type]}
              value={names[type] ?? ''}
              onChange={(value) => setNames((previous) => ({ ...previous, [type]: value }))}
              autocomplete="off"
              hint="Leave empty for a default that applies to all others."
            />
          ))}
        </>
      )}
      {kinds.map(([name, { label, unit }]) => (
        <TextField
          key={name}
          label={`${label} (${unit})`}
          autocomplete="off"
          placeholder="No limit"
          value={values[name] ?? ''}
          onChange={(value) => setValues((previous) => ({ ...previous, [name]: value }))}
          hint={explainSetting(name, parseSetting(name, values[name] ?? '').value) ?? settingExamples(name)}
        />
      ))}
      <p class="muted">The quota applies to each broker separately.</p>
    </Dialog>
  );
}

export function DeleteQuotaDialog({ quota: { clients, quotas } }: { quota: Quota }): JSX.Element {
  const submit: Submit = async (_, attempt) => {
    await updateQuotas(clients, quotas, Object.fromEntries(Object.keys(quotas).map((name) => [name, null])), attempt);
    notify(`Deleted quotas: ${describeClients(clients)}.`);
  };
  return (
    <Dialog title="Delete quotas" action="Delete quotas" isDangerous submit={submit}>
      <p>{describeClients(clients)}: these limits end immediately. A more general quota may then apply.</p>
      <ul>
        {Object.entries(quotas).map(([name, value]) => (
          <li key={name}>{formatQuota(name, value)}</li>
        ))}
      </ul>
    </Dialog>
  );
}

/** @param shown the quotas that the user has seen; undefined if the clients had none */
function updateQuotas(
  clients: QuotaClients,
  shown: Quota['quotas'] | undefined,
  changes: Record<string, string | null>,
  attempt: Attempt,
): Promise<unknown> {
  const facts = Object.fromEntries(Object.keys(changes).map((name) => [name, shown?.[name] ?? null]));
  return attempt(api.updateQuotas({ clients: { ...clients }, quotas: changes }, shown ? ifMatch(facts) : onlyCreate), async () => {
    const now = (await api.listQuotas()).quotas.find((each) => describeClients(each.clients) === describeClients(clients));
    return Object.entries(changes).every(
      ([name, text]) => now?.quotas[name] === (text === null ? undefined : Number(parseSetting(name, text).value)),
    );
  });
}
