import { defineMessage, string } from '../schema/index.ts';

/** Aborts a transaction of the metadata log: its records since BeginTransactionRecord are ignored (KIP-868). */
export const abortTransactionRecord = defineMessage({
  name: 'AbortTransactionRecord',
  apiKey: 25,
  versions: '0',
  flexible: '0+',
  fields: { reason: string({ nullable: '0+', tag: 0, default: null }) },
});
