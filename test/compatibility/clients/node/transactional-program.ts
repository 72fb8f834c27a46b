import { once } from 'node:events';
import { createInterface } from 'node:readline';

/** The operations of the `produce` command, in this order: begin, send, and commit or abort. */
export interface RemoteProducer {
  begin(): Promise<unknown>;
  send(partition: number, value: string): Promise<unknown>;
  commit(): Promise<unknown>;
  abort(): Promise<unknown>;
}

/** The options of the `copy` command, with a callback for its progress. */
export interface CopyOptions {
  readonly bootstrap: string;
  readonly source: string;
  readonly target: string;
  readonly group: string;
  readonly transactionalId: string;
  /** NaN if the client must keep its default settings. */
  readonly timeoutMs: number;
  /** The target partitions to which a record from this source partition is copied. */
  targets(partition: number): number[];
  /**
   * Called once for each batch of records. Returns true if the program must first abort the transaction of this batch, and then repeat it.
   */
  abortsFirst(): boolean;
  copied(count: number): void;
}

/** Runs a program for test/compatibility/clients/transactions. `client` contains the parts that depend on the Kafka client. */
export async function runTransactionalProgram(client: {
  produce(bootstrap: string, topic: string, transactionalId: string, timeoutMs: number): Promise<RemoteProducer>;
  /** Starts to copy records. @returns a function that stops the copying */
  copy(options: CopyOptions): Promise<() => Promise<void>>;
}): Promise<never> {
  const [mode, ...args] = process.argv.slice(2);
  if (mode === 'produce') {
    const [bootstrap, topic, transactionalId, timeoutMs] = args as [string, string, string, string];
    await obey(await client.produce(bootstrap, topic, transactionalId, Number(timeoutMs)));
  } else {
    const [bootstrap, source, target, group, partitions, copies, abortEvery, transactionalId, timeoutMs] = args as [string, ...string[]];
    let batches = 0;
    const stop = await client.copy({
      ...{ bootstrap, source: source!, target: target!, group: group!, transactionalId: transactionalId!, timeoutMs: Number(timeoutMs) },
      targets: (partition) => Array.from({ length: Number(copies) }, (_, i) => (partition + i) % Number(partitions)),
      abortsFirst: () => Number(abortEvery) > 0 && batches++ % Number(abortEvery) === 0,
      copied: (count) => console.log(`copied ${count}`),
    });
    process.stdin.resume();
    await once(process.stdin, 'end');
    await stop();
  }
  process.exit(0);
}

async function obey(producer: RemoteProducer): Promise<void> {
  console.log('ok');
  for await (const line of createInterface({ input: process.stdin })) {
    const [command, partition, value] = line.split(' ') as [keyof RemoteProducer, string, string];
    try {
      await (command === 'send' ? producer.send(Number(partition), value) : producer[command]());
      console.log('ok');
    } catch (error) {
      console.log(`failed ${String(error).replaceAll('\n', ' ')}`);
    }
  }
}
