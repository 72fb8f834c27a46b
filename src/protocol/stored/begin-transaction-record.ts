import { defineMessage, string } from '../schema/index.ts';

/** Starts a transaction of the metadata log. The records up to EndTransactionRecord are applied atomically (KIP-868). */
export const beginTransactionRecord = defineMessage({
  name: 'BeginTransactionRecord',
  apiKey: 23,
  versions: '0',
  flexible: '0+',
  fields: { name: string({ nullable: '0+', tag: 0, default: null }) },
});
