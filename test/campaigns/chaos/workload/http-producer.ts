import { recordValueFor } from '../../crash/history.ts';
import { type ClientContext, ClientLoop, type RunningClient, recordEndOffset, sleep } from './context.ts';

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
    const identity = `${name}/${partition}/${number}`;
    const message = recordValueFor(name, partition, number++, random.bytes(random.below(100)).toString('hex'));
    const send = history.send(name, partition, [identity], false);
    try {
      const response = await fetch(cluster.url(broker, '/produce'), {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ topic, partition, message }),
        signal: AbortSignal.timeout(requestTimeoutMs),
      });
      const text = await response.text();
      if (response.status === 200) {
        const { offset } = JSON.parse(text) as { offset: number };
        history.ok(send, partition, offset, 1);
        recordEndOffset(context, partition, offset + 1);
      } else if (response.status === 504) history.info(send, text, 1);
      else history.fail(send, `${response.status} ${text}`, 1);
    } catch (error) {
      if (wasRefused(error)) history.fail(send, 'ECONNREFUSED', 1);
      else history.info(send, String((error as Error).cause ?? error), 1);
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
