import { backoffMs, backoffs, type Clock, sleep } from '#platform';
import { asSentence } from '#protocol';
import { CliError } from '../cli-error.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { type ChosenPartition, choosePartition } from './choose-partition.ts';
import type { ClusterClient, ProduceResult } from './cluster-client.ts';
import type { InteractiveSession } from './interactive-session.ts';

/** How long to retry a message that was not written, for example because the partition has no leader. */
const retryTimeoutMs = 30_000;

/**
 * The interactive producer: sends each line as a message and prints its offset, until "exit" or the end of the input. If it is unknown
 * whether a message was written, the producer continues with the next line, but returns a failure code at the end.
 */
export async function interactiveProducer(session: InteractiveSession, client: ClusterClient, clock: Clock): Promise<ExitCode> {
  const choice = await choosePartition(session, client);
  if (choice === undefined) return exitCodes.ok;
  await session.printLine("Type messages (or 'exit'):");
  let code: ExitCode = exitCodes.ok;
  for (;;) {
    const line = await session.prompt('> ');
    if (line === undefined || line === 'exit') return session.isTerminal ? exitCodes.ok : code;
    const produced = await produceWithRetries(session, client, clock, choice, line);
    if (produced.outcome === 'written') {
      await session.printLine(`offset: ${produced.offset}`);
      continue;
    }
    session.printNotice(`error: ${produced.reason}`);
    code = produced.outcome === 'rejected' && produced.status === 404 ? exitCodes.notFound : exitCodes.failed;
    if (produced.outcome === 'retriable' && !session.isTerminal) {
      throw new CliError('The last message and the rest of the input were not written.', exitCodes.notReady);
    }
  }
}

/** Produces a message. Retries a failed request only if the message was certainly not written. */
async function produceWithRetries(
  session: InteractiveSession,
  client: ClusterClient,
  clock: Clock,
  { topic, leader }: ChosenPartition,
  message: string,
): Promise<ProduceResult> {
  const deadline = clock.monotonic() + retryTimeoutMs;
  for (let attempt = 0; ; attempt++) {
    const produced = await client.produce(topic, leader, message);
    if (produced.outcome !== 'retriable' || clock.monotonic() >= deadline) return produced;
    if (attempt === 0) session.printNotice(`${asSentence(produced.reason)} Retrying for up to ${retryTimeoutMs / 1000} s.`);
    await sleep(clock, backoffMs(backoffs.connection, attempt));
  }
}
