import type { FaultGenerator } from './draw-faults.ts';
import type { Downtime, Fault } from './fault.ts';

/**
 * Generates the faults of an operator, who either changes hints, or replaces the data of one broker, or restores the whole cluster. A plan
 * never combines these: a broker without hints may leave the ELR, and a restored broker could then be the last eligible replica.
 */
export function drawOperatorFaults(generator: FaultGenerator, forMs: number): Fault[] {
  const { random, names } = generator;
  const kinds = [
    drawHintFaults,
    drawHintFaults,
    drawHintFaults,
    drawClusterRestore,
    ...(names.length < 3 ? [] : [drawBrokerRestore, drawBrokerRestore, drawNewDisk]),
  ];
  const cold: Fault = { atMs: 0, kind: 'cold-page-cache', everyMs: generator.chooseOne([10, 100]), forMs };
  return [...generator.chooseOne(kinds)(generator, forMs), ...(random.chance(0.6) ? [cold] : [])];
}

/** Generates one to three faults that delete hints, replace them with older ones, or imitate a crash of Apache Kafka. */
export function drawHintFaults(generator: FaultGenerator, forMs: number): Fault[] {
  const { random, names } = generator;
  return Array.from({ length: generator.chooseNumber(1, 3) }, (): Fault => {
    const atMs = random.below(forMs - 1000);
    const brokers = random.chance(0.5) ? names : [generator.chooseOne(names)];
    const { how, downMs } = drawDowntime(generator);
    if (random.chance(0.35)) return { atMs, kind: 'kafka-crash', brokers, downMs };
    const share = generator.chooseOne([0.2, 0.5, 1]);
    const only = random.chance(0.3) ? 'checkpoints' : null;
    const olderByMs = random.chance(0.5) ? generator.chooseNumber(100, Math.min(3000, forMs - atMs)) : null;
    return { atMs, kind: 'lose-hints', brokers, how, downMs, share, only, olderByMs };
  });
}

function drawBrokerRestore(generator: FaultGenerator, forMs: number): Fault[] {
  const { random, damagedBroker: broker } = generator;
  const [atMs, afterMs] = [random.below(Math.floor(forMs / 4)), generator.chooseNumber(1000, 3000)];
  return [{ atMs, kind: 'restore-broker', broker, afterMs, restartsOthers: random.chance(0.7), ...drawDowntime(generator) }];
}

function drawNewDisk(generator: FaultGenerator, forMs: number): Fault[] {
  const atMs = generator.chooseNumber(Math.floor(forMs / 2), forMs - 1);
  return [{ atMs, kind: 'replace-disk', broker: generator.damagedBroker, downMs: drawDowntime(generator).downMs }];
}

function drawClusterRestore(generator: FaultGenerator, forMs: number): Fault[] {
  const atMs = generator.random.below(Math.floor(forMs / 4));
  return [{ atMs, kind: 'restore-cluster', afterMs: generator.chooseNumber(1500, 3000), ...drawDowntime(generator) }];
}

function drawDowntime(generator: FaultGenerator): Omit<Downtime, 'brokers'> {
  return { how: generator.chooseOne(['clean-stop', 'kill']), downMs: generator.chooseNumber(50, 800) };
}
