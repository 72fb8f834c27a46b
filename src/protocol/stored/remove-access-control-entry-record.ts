import { defineMessage, uuid } from '../schema/index.ts';

/** Deletes an ACL. */
export const removeAccessControlEntryRecord = defineMessage({
  name: 'RemoveAccessControlEntryRecord',
  apiKey: 19,
  versions: '0',
  flexible: '0+',
  fields: { id: uuid() },
});
