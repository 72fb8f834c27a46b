import type { Consumer } from '@platformatic/kafka';

/**
 * Closes a @platformatic/kafka consumer whose group may be rebalancing. If `close` interrupts a rejoin, the consumer emits an error.
 * Without a listener, this is an uncaught exception, and `close` may never return. The same happens with Apache Kafka (client 2.12.1).
 */
export function closeGroupMember(consumer: Consumer<string, string, string, string>): Promise<void> {
  consumer.on('error', () => {});
  return consumer.close(true);
}
