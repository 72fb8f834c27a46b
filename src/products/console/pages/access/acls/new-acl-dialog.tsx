import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { api } from '../../../api.ts';
import { Dialog } from '../../../components/dialog.tsx';
import { SelectField, TextField } from '../../../components/field.tsx';
import { notify } from '../../../components/toasts.tsx';
import { formatCountOf } from '../../../format.ts';
import { type AclForm, emptyForm, roles, toAcls } from './acl-form.ts';
import { describeAcl, operationsOf, resourceTypes } from './acl-words.ts';

const patternHint = 'Add * at the end to match all names with this prefix.';

/** Creates ACLs, and says in words what they allow. */
export function NewAclDialog({ user = '' }: { user?: string }): JSX.Element {
  const [form, update] = useState<AclForm>({ ...emptyForm, user });
  const set = (name: keyof AclForm) => (value: string) => update((previous) => ({ ...previous, [name]: value }));
  const acls = toAcls(form);
  const submit = async () => {
    await api.createAcls({ acls });
    notify(`Created ${formatCountOf(acls.length, 'ACL')}.`);
  };
  return (
    <Dialog title="Create ACL" action="Create" isComplete={acls.length > 0} submit={submit}>
      <TextField label="User" value={form.user} onChange={set('user')} autocomplete="off" autofocus hint="* for everyone" />
      <SelectField label="Purpose" value={form.role} options={roles} onChange={set('role')} />
      {form.role === 'other' ? (
        <OperationFields form={form} set={set} />
      ) : (
        <TextField label="Topic" value={form.topic} onChange={set('topic')} hint={patternHint} />
      )}
      {form.role === 'consumer' && <TextField label="Group" value={form.group} onChange={set('group')} hint={patternHint} />}
      <TextField label="IP address" placeholder="Any" value={form.host} onChange={set('host')} />
      {acls.length > 0 && (
        <div class="notice" role="status">
          <ul class="acl-words">
            {acls.map((acl) => (
              <li key={acl.resourceType + acl.operation}>{describeAcl(acl)}</li>
            ))}
          </ul>
          {acls[0]!.permission === 'deny' && 'This overrides all ACLs that allow it.'}
        </div>
      )}
    </Dialog>
  );
}

function OperationFields({ form, set }: { form: AclForm; set(name: keyof AclForm): (value: string) => void }): JSX.Element {
  const operations = operationsOf(form.resourceType);
  const setType = (type: string) => {
    set('resourceType')(type);
    if (!(form.operation in operationsOf(type))) set('operation')('describe');
  };
  return (
    <div class="acl-form">
      <SelectField label="Permission" value={form.permission} options={{ allow: 'Allow', deny: 'Deny' }} onChange={set('permission')} />
      <SelectField label="Resource" value={form.resourceType} options={resourceTypes} onChange={setType} />
      {form.resourceType !== 'cluster' && (
        <TextField label="Name" value={form.resourceName} onChange={set('resourceName')} hint={patternHint} />
      )}
      <SelectField label="Operation" value={form.operation} options={operations} onChange={set('operation')} />
    </div>
  );
}
