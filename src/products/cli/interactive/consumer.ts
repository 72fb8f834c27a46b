import { Backoff, type Clock, sleep } from '#platform';
import { asSentence } from '#protocol';
import { CliError } from '../cli-error.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { choosePartition } from './choose-partition.ts';
import type { ClusterClient, ConsumeResult, MessagePage } from './cluster-client.ts';
import type { InteractiveSession } from './interactive-session.ts';

/** Delay between polls at the log end offset. It grows with each poll without new messages. */
const pollDelays = { initialMs: 25, maxMs: 500 };

/**
 * The interactive consumer: prints the existing messages of a partition, then new messages as they arrive. Returns only if the input ends
 * before a partition is chosen.
 */
export async function interactiveConsumer(session: InteractiveSession, client: ClusterClient, clock: Clock): Promise<ExitCode> {
  const choice = await choosePartition(session, client);
  if (choice === undefined) return exitCodes.ok;
  session.close();
  const { topic, leader } = choice;
  const backoff = new Backoff(pollDelays);
  let isDown = false;
  let page: MessagePage = new Map();
  let pageEnd = 0;
  for (let offset = 0; ;) {
    // Use /consume for each offset that the page lacks, because that route says why an offset has no message.
    const message = page.get(offset);
    const consumed: ConsumeResult = message === undefined ? await client.consume(topic, leader, offset) : { outcome: 'message', message };
    if (consumed.outcome === 'rejected') {
      throw new CliError(consumed.reason, consumed.status === 404 ? exitCodes.notFound : exitCodes.failed);
    }
    if (consumed.outcome === 'retriable') {
      if (!isDown) session.printNotice(`${asSentence(consumed.reason)} Retrying until ${topic}-${leader.partition} is readable.`);
      isDown = true;
    } else {
      if (isDown) session.printNotice(`Resumed reading ${topic}-${leader.partition}.`);
      isDown = false;
    }
    if (consumed.outcome === 'message') {
      await session.printLine(`[Offset ${offset}] ${consumed.message ?? ''}`);
      offset++;
      backoff.reset();
      if (offset < pageEnd) continue;
      page = await client.readPage(topic, leader, offset);
      pageEnd = Math.max(offset, ...page.keys()) + 1;
    } else if (consumed.outcome === 'skipped') {
      session.printNotice(consumed.reason);
      offset = consumed.nextOffset;
    } else {
      await sleep(clock, backoff.nextDelayMs());
    }
  }
}
