import { setTimeout as sleep } from 'node:timers/promises';

type Send = (records: { key: Buffer; value: Buffer }[]) => Promise<unknown>;

interface OrdinaryClient {
  connectProducer(topic: string): Promise<Send>;
  consume(topic: string, group: string, handle: (key: Buffer) => Promise<void>): Promise<void>;
}

const value = Buffer.alloc(Number(process.env['VALUE_BYTES']), 'x');
/** The clients for Node.js do not split a call, so it must stay below `message.max.bytes`. */
const recordsPerCall = Math.floor(700_000 / value.length);

/** Runs the command in the arguments. See test/campaigns/ordinary/README.md. */
export async function runOrdinaryProgram(client: OrdinaryClient): Promise<void> {
  const [command, topic, names, ...rest] = process.argv.slice(2) as [string, string, string, ...string[]];
  const numbers = rest.map(Number) as [number, ...number[]];
  const run = command === 'produce' ? produce : consume;
  console.log('loaded');
  await Promise.all(names.split(',').map((name) => run(client, topic, name, ...numbers)));
  process.exit(0);
}

async function produce(client: OrdinaryClient, topic: string, name: string, count: number, ...pausesMs: number[]): Promise<void> {
  const send = await client.connectProducer(topic);
  for (const [round, pauseMs] of pausesMs.entries()) {
    await sleep(pauseMs);
    const records = Array.from({ length: count }, (_, index) => ({ key: Buffer.from(`${name}/${round}/${index}`), value }));
    while (records.length > 0) await send(records.splice(0, recordsPerCall));
  }
}

function consume(client: OrdinaryClient, topic: string, group: string, firstRecordMs: number): Promise<void> {
  let firstRecord: Promise<void> | undefined;
  return client.consume(topic, group, async (key) => {
    firstRecord ??= sleep(firstRecordMs);
    await firstRecord;
    console.log(`${group} ${key}`);
  });
}
