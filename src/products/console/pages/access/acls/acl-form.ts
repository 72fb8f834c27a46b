import type { Acl } from '#http/client/index.ts';

/** The form for new ACLs, as text. */
export interface AclForm {
  readonly user: string;
  readonly role: keyof typeof roles;
  readonly topic: string;
  readonly group: string;
  readonly permission: string;
  readonly resourceType: string;
  readonly resourceName: string;
  readonly operation: string;
  readonly host: string;
}

export const roles = { producer: 'Write to a topic', consumer: 'Read from a topic', other: 'Other' };

export const emptyForm: AclForm = {
  user: '',
  role: 'producer',
  topic: '',
  group: '',
  permission: 'allow',
  resourceType: 'topic',
  resourceName: '',
  operation: 'read',
  host: '',
};

/** Converts the form to ACLs. Empty while the form is incomplete. */
export function toAcls(form: AclForm): Acl[] {
  const { user, role, permission, operation } = form;
  const host = form.host.trim() || '*';
  const principal = `User:${user.trim()}`;
  const create = (type: string, name: string, operations: readonly string[]): Acl[] =>
    operations.map((each) => ({ ...toResource(type, name.trim()), principal, host, operation: each, permission }) as Acl);
  if (user.trim() === '') return [];
  switch (role) {
    case 'producer':
      return form.topic === '' ? [] : create('topic', form.topic, ['write', 'describe', 'create']);
    case 'consumer':
      if (form.topic === '' || form.group === '') return [];
      return [...create('topic', form.topic, ['read', 'describe']), ...create('group', form.group, ['read'])];
    case 'other':
      return form.resourceName === '' && form.resourceType !== 'cluster' ? [] : create(form.resourceType, form.resourceName, [operation]);
  }
}

/** A name that ends with an asterisk is a prefix. */
function toResource(resourceType: string, name: string) {
  if (resourceType === 'cluster') return { resourceType, resourceName: 'kafka-cluster', patternType: 'literal' };
  const isPrefix = name.length > 1 && name.endsWith('*');
  return { resourceType, resourceName: isPrefix ? name.slice(0, -1) : name, patternType: isPrefix ? 'prefixed' : 'literal' };
}
