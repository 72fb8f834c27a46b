import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the state of a transactional id, in the topic __transaction_state. */
export const transactionLogKey = defineMessage({
  name: 'TransactionLogKey',
  apiKey: 0,
  versions: '0',
  flexible: 'none',
  fields: { transactionalId: string() },
});
