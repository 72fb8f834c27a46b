import { Consumer, type Message, Producer, stringSerializers } from '@platformatic/kafka';
import type { Service } from '#embed';
import { invoiceFor, type Output, parseOrder, type Services } from './service.ts';

type Input = Message<Buffer, Buffer, Buffer, Buffer>;
type Send = (output: Output) => Promise<unknown>;

/** Commits each record after `handle`. An error of `handle` ends the service, so that no later commit skips its record. */
async function start(brokers: string[], handle: (input: Input, send: Send) => unknown, { autocommit = false } = {}): Promise<Service> {
  const options = { clientId: 'billing', bootstrapBrokers: brokers };
  const producer = new Producer({ ...options, serializers: stringSerializers });
  const consumer = new Consumer({ ...options, groupId: 'billing' });
  const inputs = await consumer.consume({ topics: ['orders'], mode: 'committed', autocommit });
  const consume = async () => {
    for await (const input of inputs) {
      await handle(input, (output) => producer.send({ messages: [{ topic: 'invoices', ...output }] }));
      // After a failed commit, the record comes again.
      if (!autocommit) await Promise.resolve(input.commit()).catch(() => {});
    }
  };
  const exited = consume().then(() => 'its input has ended', String);
  const stop = async () => {
    // This rejects if a commit is refused meanwhile. The consumer must close all the same, or it stays in the group for all later runs.
    await inputs.close().catch(() => {});
    await exited;
    await consumer.close();
    await producer.close();
  };
  return { stop, exited };
}

const bill = ({ value }: Input, send: Send) => send(invoiceFor(parseOrder(value)));

export const services: Services = {
  relay: ({ brokers }) => start(brokers, bill),

  /** Bug: by default, the client commits a record when it has fetched it. */
  'early-commit': ({ brokers, hasBug }) => start(brokers, bill, { autocommit: hasBug }),

  /** Bug: it waits for the very next offset, and takes each other record for a repeat. */
  'counted-offsets': ({ brokers, store, hasBug }) =>
    start(brokers, async (input, send) => {
      const [offset, next] = [Number(input.offset), store.get('next')];
      if (next !== undefined && (hasBug ? offset !== next : offset < next)) return;
      await bill(input, send);
      store.set('next', offset + 1);
    }),

  /** Bug: it parses a record without a value. */
  'parsed-tombstone': ({ brokers, hasBug }) => start(brokers, (input, send) => (hasBug || input.value?.length > 0) && bill(input, send)),
};
