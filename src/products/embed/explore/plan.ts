import { type FaultKind, faultKinds } from './api.ts';
import type { PlannedFault } from './fault-name.ts';
import type { Baseline } from './stage.ts';

/** Maximum number of input records at which faults are tried: the first few and the last. The limit keeps tests with many records fast. */
const maxInputs = 3;
const maxWrites = 6;

type Places = Omit<PlannedFault, 'kind'>[];

/**
 * Lists the faults that apply to a test, based on its runs without faults. If a kind of fault does not apply, the entry for that kind
 * contains the reason instead.
 */
export function planFaults(baseline: Baseline, isExactlyOnce: boolean): Map<FaultKind, PlannedFault[] | string> {
  const { inputs, trace, services, compactedTopics } = baseline;
  const consumed = [...inputs].filter(([, partitions]) => partitions.some((partition) => trace.positions.has(partition)));
  const records = consumed.flatMap(([topic, partitions]) =>
    some(
      partitions.map((_, index) => index + 1),
      maxInputs,
    ).map((at) => ({ place: topic, at })),
  );
  const topics = consumed.map(([place]) => ({ place }));
  const ofPartitions = [...Map.groupBy(trace.deliveries, ({ partition }) => partition)];
  const deliveries = ofPartitions.flatMap(([place, all]) =>
    some(
      all.map(({ from }) => from),
      maxInputs,
    ).map((at) => ({ place, at })),
  );
  // Inject faults at the commits of the first and the last record of each delivered batch. Every service commits the last record, whether
  // it commits per record or per batch.
  const commits = ofPartitions.flatMap(([place, all]) =>
    some(
      all.flatMap(({ from, until }) => [from, until - 1]),
      maxInputs,
    ).map((at) => ({ place, at })),
  );
  const ofTopics = [...Map.groupBy(trace.writes, ({ topic }) => topic)];
  const writes = ofTopics.flatMap(([place, all]) =>
    some(
      all.map(({ before }) => before + 1),
      maxWrites,
    ).map((at) => ({ place, at })),
  );
  const partitions = [...new Set(consumed.flatMap(([, each]) => each))];
  const orElse = (places: Places, reason: string) => (places.length > 0 ? places : reason);
  const restarting = (places: Places | string) => (services === 'none' ? 'the test does not say how its service starts and stops' : places);
  const noInput = 'no service has fetched a record from produce()';
  const noFetch = 'no service has fetched a record';
  const noWrite = 'no service has written a record after a fetch';
  const plan: Record<FaultKind, Places | string> = {
    restart: restarting(orElse(records, noInput)),
    redelivery: restarting(orElse(some(commits, maxWrites), noFetch)),
    // Do not inject duplicate records into an exactly-once service. Transactions do not remove duplicates that another producer has
    // written.
    duplicate: isExactlyOnce ? [] : orElse(records, noInput),
    'session-expiry': orElse(some(deliveries, maxInputs), noFetch),
    'failed-write': restarting(orElse(writes, noWrite)),
    'retriable-error': restarting(orElse(writes, noWrite)),
    'lost-response': isExactlyOnce ? restarting(orElse(writes, noWrite)) : [],
    crash:
      services === 'killable'
        ? orElse(
            writes.filter(({ at }) => at === 1),
            noWrite,
          )
        : [],
    'offset-gaps': orElse(topics, noInput),
    tombstone: topics.filter(({ place }) => compactedTopics.includes(place)),
    'late-partition': some(partitions.slice(0, -1), maxInputs).map((place) => ({ place })),
  };
  return new Map(
    faultKinds.map((kind) => [kind, typeof plan[kind] === 'string' ? plan[kind] : plan[kind].map((each) => ({ kind, ...each }))]),
  );
}

/** Returns at most `count` distinct items: the first few, and the last item. */
function some<Item>(items: readonly Item[], count: number): Item[] {
  const distinct = [...new Set(items)];
  return distinct.length <= count ? distinct : [...distinct.slice(0, count - 1), distinct.at(-1)!];
}
