import { setTimeout as sleep } from 'node:timers/promises';
import { type ClientContext, ClientLoop, type RunningClient, recordValueFor } from '../../../support/load/client-loop.ts';

const requestTimeoutMs = 10_000;

/**
 * Starts a producer that sends each message once with POST /produce, to any broker. After status 504, or without a response, the message
 * may or may not be in the log. After any other error, the message must not be in the log.
 */
export function startHttpProducer(name: string, context: ClientContext): RunningClient {
  const { cluster, history, topic, partitions, random } = context;
  let number = 0;
  const step = async () => {
    const partition = random.below(partitions);
    const broker = cluster.ids[random.below(cluster.ids.length)]!;
    const message = recordValueFor(name, partition, number++, random.bytes(random.below(100)).toString('hex'));
    const send = history.send({ process: name, partition, values: [message], isOrdered: false });
    try {
      const response = await fetch(cluster.url(broker, '/produce'), {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ topic, partition, message }),
        signal: AbortSignal.timeout(requestTimeoutMs),
      });
      const text = await response.text();
      if (response.status === 200) send.acknowledged((JSON.parse(text) as { offset: number }).offset);
      else if (response.status === 504) send.unknown(text);
      else send.rejected(`${response.status} ${text}`);
    } catch (error) {
      if (wasRefused(error)) send.rejected('ECONNREFUSED');
      else send.unknown(String((error as Error).cause ?? error));
    }
    await sleep(10 + random.below(30));
  };
  return new ClientLoop(name, step);
}

/** True if the broker refused the connection, so the message was certainly not sent. */
function wasRefused(error: unknown): boolean {
  const cause = (error as { cause?: { code?: string; errors?: { code?: string }[] } }).cause;
  const codes = cause?.errors?.map(({ code }) => code) ?? [cause?.code];
  return codes.length > 0 && codes.every((code) => code === 'ECONNREFUSED');
}
