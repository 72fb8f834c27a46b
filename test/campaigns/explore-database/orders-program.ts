/** Runs the outbox as a process. The argument names its bug. */
import { startOrders } from './orders.ts';

const { stop } = await startOrders({
  brokers: process.env['KAFKA_BOOTSTRAP_SERVERS']!.split(','),
  databaseUrl: process.env['DATABASE_URL']!,
  port: Number(process.env['PORT']),
  bug: process.argv[2],
});
process.once('SIGTERM', stop);
