import { acksOneProducers } from '../../../support/load/acks-one-producers.ts';
import type { ClientContext, RunningClient } from '../../../support/load/client-loop.ts';
import { SteadyWriter } from '../../../support/load/steady-writer.ts';

/** Time between two records of one producer for one partition. */
const intervalMs = 50;
/** Only detects hangs, because the machine may be busy. */
const timeoutMs = 180_000;

/** Starts aiokafka and sarama, and waits for their first acknowledgements. Both would exit if a fault hid all brokers at their start. */
export function startAcksOneWriters({ cluster, history, topic, partitions }: Omit<ClientContext, 'random'>): Promise<RunningClient[]> {
  const load = { bootstrap: cluster.bootstrap, topic, partitions, intervalMs, history };
  const starts = acksOneProducers().map(async ({ program, ...producer }) => {
    const writer = new SteadyWriter({ ...load, ...producer, program: { ...program, client: `${program.client}-1` } });
    process.on('exit', () => writer[Symbol.dispose]());
    writer.start();
    await writer.waitForWrites(timeoutMs);
    const stop = async () => {
      using _ = writer;
      writer.stop();
      await writer.waitForOutcomes(timeoutMs);
    };
    return { name: writer.client, stop };
  });
  return Promise.all(starts);
}
