import { defineMessage } from '../schema/index.ts';

/** Ends a transaction of the metadata log: its records since BeginTransactionRecord are applied (KIP-868). */
export const endTransactionRecord = defineMessage({
  name: 'EndTransactionRecord',
  apiKey: 24,
  versions: '0',
  flexible: '0+',
  fields: {},
});
