import { defineMessage, int16 } from '../schema/index.ts';

/** Type of a control record. The key of the record contains a version, followed by this type. */
export const controlRecordTypeSchema = defineMessage({
  name: 'ControlRecordTypeSchema',
  versions: '0',
  flexible: 'none',
  fields: { type: int16() },
});
