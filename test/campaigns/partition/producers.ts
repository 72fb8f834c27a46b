import { setTimeout as sleep } from 'node:timers/promises';
import { type Program as ClientProgram, javaProgram, pythonProgram } from '../../compatibility/clients/programs.ts';
import { RemoteProducer } from '../../compatibility/clients/transactions/remote-producer.ts';
import type { History, PendingSend } from '../../support/history/index.ts';
import { acksOneProducers } from '../../support/load/acks-one-producers.ts';
import { PipedProducer } from '../../support/load/piped-producer.ts';

export const topic = 'partition';
export const partitions = [0, 1, 2];
const intervalMs = 200;
const abortEvery = 5;
/** The default of transaction.timeout.ms in both clients. */
const transactionTimeoutMs = 60_000;

interface Producer {
  readonly name: string;
  /** Undefined if the client is not installed. */
  readonly program: ClientProgram | undefined;
  readonly isIdempotent: boolean;
  /** Writes to all partitions until `context.isStopping`, and then waits for the outcomes. */
  readonly write: (producer: Producer, context: ProducerContext) => Promise<void>;
}

export interface ProducerContext {
  readonly bootstrap: string;
  readonly history: History;
  /** Holds the processes of the producers. */
  readonly cleanup: AsyncDisposableStack;
  readonly findTransactionalId: () => Promise<string>;
  readonly isStopping: () => boolean;
  readonly report: (line: string) => void;
}

export const producers: readonly Producer[] = [
  { name: 'librdkafka plain', program: pythonProgram('librdkafka', 'confluent_plain.py'), isIdempotent: false, write: writePlain },
  {
    name: 'librdkafka transactional',
    program: pythonProgram('librdkafka', 'confluent_transactions.py'),
    isIdempotent: true,
    write: writeTransactions,
  },
  { name: 'Java plain', program: javaProgram('Java', 'PlainProducer'), isIdempotent: true, write: writePlain },
  { name: 'Java transactional', program: javaProgram('Java', 'TransactionalProgram'), isIdempotent: true, write: writeTransactions },
  ...acksOneProducers().map((producer) => ({ ...producer, name: producer.program.client, write: writePlain })),
];

/** Records the send of a new value. */
function recordSend({ name, isIdempotent }: Producer, history: History, partition: number): { value: string; send: PendingSend } {
  const value = `${name.replace(' ', '-')}/${partition}/${history.sends.length}`;
  const send = history.send({ process: name, partition, values: [value], isOrdered: isIdempotent, mayBeDuplicated: !isIdempotent });
  return { value, send };
}

/** Sends at a fixed rate, without waiting for acknowledgements. */
async function writePlain(producer: Producer, { bootstrap, history, cleanup, isStopping }: ProducerContext): Promise<void> {
  const piped = new PipedProducer(producer.program!.command, [...producer.program!.before, bootstrap, topic]);
  cleanup.defer(() => piped.program.signal('SIGKILL'));
  while (!isStopping() && piped.program.process.exitCode === null) {
    for (const partition of partitions) {
      const { value, send } = recordSend(producer, history, partition);
      piped.send(partition, value, send);
    }
    await sleep(intervalMs);
  }
  await piped.close();
}

/** Writes one record per partition in each transaction. Replaces the producer after a fatal error, as an application must. */
async function writeTransactions(producer: Producer, context: ProducerContext): Promise<void> {
  const { bootstrap, history, cleanup, isStopping, report } = context;
  const options = { bootstrap, topic, transactionalId: await context.findTransactionalId(), timeoutMs: transactionTimeoutMs };
  const start = async () => cleanup.adopt(await RemoteProducer.start(producer.program!, options), (started) => started.stop());
  let remote = await start();
  const succeeds = async (command: string) => {
    const response = await remote.sendCommand(command);
    if (response !== 'ok' && !cleanup.disposed) report(`${producer.name}: ${command} ${response.slice(0, 300)}`);
    return response === 'ok';
  };
  for (let count = 1; !isStopping(); count++) {
    const sends: PendingSend[] = [];
    let isComplete = await succeeds('begin');
    for (const partition of partitions) {
      if (!isComplete) break;
      const { value, send } = recordSend(producer, history, partition);
      sends.push(send);
      isComplete = await succeeds(`send ${partition} ${value}`);
    }
    if (isComplete && count % abortEvery !== 0 && (await succeeds('commit'))) for (const send of sends) send.acknowledged();
    // Both clients refuse the abort if the commit may have succeeded. The outcome then stays unknown.
    else if (await succeeds('abort')) for (const send of sends) send.rejected('aborted');
    else if (!cleanup.disposed) {
      await remote.stop();
      remote = await start();
    }
    await sleep(intervalMs);
  }
}
