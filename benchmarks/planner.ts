/**
 * Measures the CPU time to plan a balance of replicas, leaders and bytes, for several shapes of a cluster.
 * It fails if a plan takes longer than `--max-seconds`, or leaves the preferred leaders or the bytes uneven.
 */
import { parseArgs } from 'node:util';
import { brokerLoads, type Layout, type Move, planMoves } from '#metadata';

const { values } = parseArgs({
  options: {
    partitions: { type: 'string', default: '10000' },
    brokers: { type: 'string', default: '10' },
    'max-seconds': { type: 'string', default: '1' },
  },
});
const brokerCount = Number(values.brokers);

interface Shape {
  /** Initial brokers, which hold all replicas before the balance. */
  readonly usedBrokers: number;
  readonly replicationFactors: readonly number[];
  readonly racks?: number;
  /** A few topics have most of the bytes. */
  readonly isSkewed?: boolean;
  /** The partitions that the first broker leads are ten times as large. */
  readonly hasHotBroker?: boolean;
}

const half = Math.ceil(brokerCount / 2);
const shapes: Record<string, Shape> = {
  'half of the brokers are new': { usedBrokers: half, replicationFactors: [3] },
  'one broker is new': { usedBrokers: brokerCount - 1, replicationFactors: [3] },
  'skewed sizes': { usedBrokers: half, replicationFactors: [3], isSkewed: true },
  'even counts, uneven bytes': { usedBrokers: brokerCount, replicationFactors: [3], hasHotBroker: true },
  'five racks': { usedBrokers: half, replicationFactors: [3], racks: 5, isSkewed: true },
  'three racks': { usedBrokers: half, replicationFactors: [3], racks: 3, isSkewed: true },
  'one replica, on one broker': { usedBrokers: 1, replicationFactors: [1], isSkewed: true },
  'one and three replicas': { usedBrokers: half, replicationFactors: [1, 3], isSkewed: true },
};

console.log(`${values.partitions} partitions on ${brokerCount} brokers`);
for (const [name, shape] of Object.entries(shapes)) {
  const layout = buildLayout(shape);
  const { moves, cpuSeconds, stepCount, longestStepMs } = measure(layout);
  const loads = brokerLoads(layout, moves);
  const leaders = [...loads.values()].map((load) => load.leaders);
  const leaderDifference = Math.max(...leaders) - Math.min(...leaders);
  // Racks of different sizes force different loads.
  const racks = [...Map.groupBy(layout.brokers, ({ rack }) => rack).values()].map((rack) => rack.map(({ id }) => loads.get(id)!.bytes));
  const byteDifference = Math.max(...racks.map((bytes) => Math.max(...bytes) / Math.min(...bytes) - 1));
  const copies = moves.flatMap(({ partition, to }) => to.filter((id) => !partition.replicas.includes(id))).length;
  const replicas = layout.partitions.reduce((sum, partition) => sum + partition.replicationFactor, 0);
  const hasFailed = cpuSeconds > Number(values['max-seconds']) || leaderDifference > 1 || byteDifference > 0.1;
  console.log(
    `${name.padEnd(28)} ${cpuSeconds.toFixed(2)} s of CPU, ${stepCount} steps, longest step ${longestStepMs.toFixed(0)} ms, ` +
      `copies ${percent(copies / replicas)} of the replicas, ` +
      `leaders differ by ${leaderDifference}, bytes by ${percent(byteDifference)}${hasFailed ? ': FAILED' : ''}`,
  );
  if (hasFailed) process.exitCode = 1;
}

/** Topics of 20 partitions, placed round-robin. */
function buildLayout({ usedBrokers, replicationFactors, racks = 1, isSkewed, hasHotBroker }: Shape): Layout {
  const fraction = (index: number) => (index * Math.SQRT2) % 1;
  return {
    brokers: Array.from({ length: brokerCount }, (_, id) => ({ id, rack: `rack-${id % racks}`, isRetiring: false, isAvailable: true })),
    partitions: Array.from({ length: Number(values.partitions) }, (_, index) => {
      const topic = Math.floor(index / 20);
      const replicationFactor = replicationFactors[topic % replicationFactors.length]!;
      const replicas = Array.from({ length: replicationFactor }, (_, position) => (index + position) % usedBrokers);
      const scale = (isSkewed ? 10 ** (5 * fraction(topic) - 3) : 1) * (hasHotBroker && replicas[0] === 0 ? 10 : 1);
      const bytes = Math.round(1e8 * scale * (0.5 + fraction(index)));
      return { topic: `topic-${topic}`, partition: index % 20, replicas, isr: replicas, replicationFactor, bytes };
    }),
  };
}

function measure(layout: Layout): { moves: Move[]; cpuSeconds: number; stepCount: number; longestStepMs: number } {
  const steps = planMoves(layout, 'bytes');
  const before = process.cpuUsage();
  let longestStepMs = 0;
  for (let start = performance.now(), stepCount = 1; ; stepCount++) {
    const { done, value } = steps.next();
    const end = performance.now();
    longestStepMs = Math.max(longestStepMs, end - start);
    start = end;
    if (!done) continue;
    const { user, system } = process.cpuUsage(before);
    return { moves: value, cpuSeconds: (user + system) / 1e6, stepCount, longestStepMs };
  }
}

function percent(share: number): string {
  return `${(share * 100).toFixed(1)} %`;
}
