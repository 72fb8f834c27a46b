import type { ComparisonCase } from './case.ts';
import { type Difference, differences } from './compare.ts';
import type { DifferenceCheck } from './difference-check.ts';
import { type Outcome, Side } from './side.ts';

/**
 * How long to retry a request without side effects if the responses differ. Apache Kafka acknowledges a change before it is visible, for
 * example a new or deleted topic.
 */
const retryTimeoutMs = 20_000;
/** How long to repeat a request until its response passes the check of the case. */
const pollTimeoutMs = 20_000;
const readsOnly = /^(Describe|List|Find|Metadata$|Fetch$|OffsetFetch$|OffsetForLeaderEpoch$)/;

/** Sends the requests in order, each to both brokers. @returns the differences that `check` does not accept */
export async function runCases(
  cases: readonly ComparisonCase[],
  ports: { readonly ours: number; readonly kafka: number },
  check: DifferenceCheck,
): Promise<string[]> {
  const ours = new Side(ports.ours);
  const kafka = new Side(ports.kafka);
  const found: Difference[] = [];
  for (const each of cases) {
    const [expected, response] = await Promise.all([send(each, ours), send(each, kafka)]);
    // Once the test has failed, do not wait for more differences to go away.
    const timeoutMs = found.every((difference) => check.isAccepted(difference)) ? retryTimeoutMs : 0;
    found.push(...(await differencesAfterRetries(each, expected, response, kafka, check, timeoutMs)));
  }
  ours.close();
  kafka.close();
  return check.observe(found);
}

async function send(each: ComparisonCase, side: Side): Promise<Outcome> {
  const deadline = performance.now() + pollTimeoutMs;
  let outcome = await side[each.isSentOnce ? 'exchange' : 'ask'](each.api, each.version, each.request(side) as never);
  while (each.until !== undefined && !each.until(outcome as never) && performance.now() < deadline) {
    await new Promise((resolve) => setTimeout(resolve, 100));
    outcome = await side.ask(each.api, each.version, each.request(side) as never);
  }
  if (typeof outcome !== 'string') each.keep?.(outcome as never, side);
  return outcome as Outcome;
}

/**
 * Returns the differences that remain after Apache Kafka has had time to apply earlier changes. Only requests without side effects are
 * retried.
 */
async function differencesAfterRetries(
  each: ComparisonCase,
  ours: Outcome,
  first: Outcome,
  kafka: Side,
  check: DifferenceCheck,
  timeoutMs: number,
): Promise<Difference[]> {
  const deadline = performance.now() + timeoutMs;
  for (let response = first; ; response = await send(each, kafka)) {
    const found = differences(`${each.name}:`, ours, response);
    const hadNoEffect = readsOnly.test(each.api.name) || /UNKNOWN_TOPIC_OR_PARTITION|NOT_LEADER_OR_FOLLOWER/.test(JSON.stringify(found));
    if (found.every((difference) => check.isAccepted(difference)) || !hadNoEffect || performance.now() > deadline) return found;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}
