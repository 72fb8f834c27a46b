import { Consumer, Producer } from '@platformatic/kafka';
import { invoiceFor, type StartBilling } from './billing.ts';

export const startBilling: StartBilling = async ({ bootstrap, group, input, output }) => {
  const options = { clientId: 'billing', bootstrapBrokers: bootstrap.split(',') };
  const producer = new Producer(options);
  const consumer = new Consumer({ ...options, groupId: group });
  const orders = await consumer.consume({ topics: [input] });
  const bill = async () => {
    for await (const { value } of orders)
      await producer.send({ messages: [{ topic: output, value: Buffer.from(invoiceFor(String(value))) }] });
  };
  const billing = bill();
  return async () => {
    await orders.close();
    await billing;
    await consumer.close();
    await producer.close();
  };
};
