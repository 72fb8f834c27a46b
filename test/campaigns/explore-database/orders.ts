/** An HTTP API that stores each order together with an event, and a relay that polls this outbox and writes to the topic `orders`. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { Kafka, type Producer } from 'kafkajs';
import { createPool, type Pool } from './libraries.ts';

const pollMs = 200;

export interface Order {
  readonly id: string;
  readonly customer: string;
  readonly cents: number;
}

interface Settings {
  readonly brokers: readonly string[];
  readonly databaseUrl: string;
  readonly port: number;
  readonly bug: string | undefined;
}

export async function startOrders({ brokers, databaseUrl, port, bug }: Settings) {
  const pool = createPool(databaseUrl);
  const producer = new Kafka({ brokers: [...brokers] }).producer();
  await producer.connect();

  const server = createServer(async (request, response) => {
    try {
      await store(pool, (await json(request)) as Order);
      response.writeHead(201).end();
    } catch (error) {
      console.error(`Could not store an order: ${error}`);
      response.writeHead(503).end();
    }
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');

  let isRunning = true;
  const relaying = (async () => {
    for (; isRunning; await sleep(pollMs))
      await relay(pool, producer, bug).catch((error) => console.error(`The relay has failed: ${error}`));
  })();

  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/orders`,
    async stop() {
      isRunning = false;
      await Promise.all([server[Symbol.asyncDispose](), relaying]);
      await Promise.all([producer.disconnect(), pool.end()]);
    },
  };
}

/** Stores an order and its event in one transaction. A repeated request changes nothing. */
async function store(pool: Pool, { id, customer, cents }: Order): Promise<void> {
  await pool.query(
    `with created as (insert into orders values ($1, $2, $3) on conflict do nothing returning *)
     insert into outbox (key, value) select customer, to_json(created) from created`,
    [id, customer, cents],
  );
}

/** Writes the waiting events in their order. After an error, the next poll continues with the same event. */
async function relay(pool: Pool, producer: Producer, bug: string | undefined): Promise<void> {
  const { rows } = await pool.query<{ id: number; key: string; value: string }>('select * from outbox where sent_at is null order by id');
  for (const { id, key, value } of rows) {
    try {
      await producer.send({ topic: 'orders', messages: [{ key, value }] });
    } catch (error) {
      if (bug !== 'marks-as-sent') throw error;
      console.error(`Could not send event ${id}: ${error}`);
    }
    await pool.query('update outbox set sent_at = now() where id = $1', [id]);
  }
}
