import { SeededRandom } from '#platform';
import { type DiskPersonalityName, diskPersonalityNames } from '#simulated';
import { drawFaults, faultKinds, type TimedFaultKind } from '../faults/draw-faults.ts';
import { drawTriggeredFaults } from '../faults/draw-triggered-faults.ts';
import { damagingFaultKinds, type Fault, type FaultKind, triggeredFaultKinds } from '../faults/fault.ts';
import { drawBackupPlan } from './draw-backup-plan.ts';
import { drawCarelessPlan } from './draw-careless-plan.ts';
import { drawCoordinatorPlan } from './draw-coordinator-plan.ts';
import { drawOperationsPlan } from './draw-operations-plan.ts';
import { drawRedeployPlan } from './draw-redeploy-plan.ts';
import { drawSchemasPlan } from './draw-schemas-plan.ts';
import { drawSizeLimitPlan } from './draw-size-limit-plan.ts';
import { drawSmallServersPlan } from './draw-small-servers-plan.ts';
import { drawStoragePlan } from './draw-storage-plan.ts';
import {
  type AdminAction,
  adminActions,
  brokerNames,
  type ClientKind,
  type ClientPlan,
  type Configuration,
  clientKinds,
  type Plan,
  projectClientKinds,
  type TopicPlan,
  type Topology,
  type Workload,
  type WorkloadKind,
} from './plan.ts';

/** Faults that may restart a broker's machine. The page cache of the machine is then lost. */
const faultKindsThatLosePageCache: readonly FaultKind[] = [
  'power-cut',
  'power-cut-during-fsync',
  'all-power',
  'crash-loop',
  'io-error',
  'full-disk',
];
const clusterSizes = [1, 2, 3, 3, 3, 3, 3, 4, 4, 5, 5, 5, 6, 7];
/** Brokers must accept any record timestamp, because faults change their clocks but not those of the clients. */
const commonProperties = { 'log.message.timestamp.after.max.ms': String(Number.MAX_SAFE_INTEGER) };

/**
 * Generates the random plan of a seed. Each part of the plan has its own random sequence, so that a change to one part does not change the
 * others.
 * @param disk the operating system whose disk rules apply. Default: chosen by the workload or the seed
 */
export function drawPlan(seed: number, kind: WorkloadKind = 'records', disk?: DiskPersonalityName): Plan {
  const plan = drawPlanOfKind(seed, kind);
  return { ...plan, disk: disk ?? plan.disk ?? diskPersonalityNames[seed % diskPersonalityNames.length]! };
}

function drawPlanOfKind(seed: number, kind: WorkloadKind): Plan {
  if (kind === 'storage') return drawStoragePlan(seed);
  if (kind === 'operations') return drawOperationsPlan(seed);
  if (kind === 'schemas') return drawSchemasPlan(seed);
  if (kind === 'backup') return drawBackupPlan(seed);
  if (kind === 'redeploy') return drawRedeployPlan(seed);
  if (kind === 'careless') return drawCarelessPlan(seed);
  if (kind === 'small-servers') return drawSmallServersPlan(seed);
  if (kind === 'size-limit') return drawSizeLimitPlan(seed);
  if (kind !== 'records') return drawCoordinatorPlan(seed, kind);
  const randomFor = (name: string) => new SeededRandom(seed).fork(`plan ${name}`);
  const topology = drawTopology(randomFor('topology'));
  const brokers = topology.brokers.length;
  const throttle = drawThrottle(randomFor('throttle'));
  const configuration = addProperties(drawConfiguration(randomFor('configuration')), throttle.properties);
  const isLazy = configuration.properties['log.flush.mode'] === 'os';
  const drawn = addProjectClients(randomFor('own producers'), drawWorkload(randomFor('workload'), brokers, isLazy));
  const topics = drawn.topics.map((topic) => ({ ...topic, configs: { ...topic.configs, ...throttle.topicConfigs } }));
  const workload: Workload = { ...drawn, topics };
  const faultRandom = randomFor('faults');
  const faultMs = 8000 + faultRandom.below(14_000);
  const isSafe = workload.topics.every((topic) => hasTwoCopies(topic)) && !workload.acts.includes('alter-min-isr');
  const faults = drawFaults({
    random: faultRandom,
    names: brokerNames({ topology }),
    kinds: drawFaultKinds(faultRandom, { brokers, mayDamage: isSafe && !isLazy }),
    forMs: faultMs,
    meanGapMs: [400, 1200, 3000][faultRandom.below(3)]!,
  });
  const triggeredFaults = drawTriggeredFaults({
    random: randomFor('ambushes'),
    names: brokerNames({ topology }),
    // After a kill, a broker cannot prove that its page cache was written to disk.
    // With flush.mode=os, the page cache of a killed broker therefore counts as lost.
    kinds: triggeredFaultKinds.filter((kind) => {
      if (damagingFaultKinds.includes(kind)) return isSafe && !isLazy;
      return !(isLazy && kind === 'two-failovers');
    }),
    victim: findDamagedBroker(faults),
    forMs: faultMs,
  });
  const givesUp = workload.acts.includes('elect-unclean');
  const careful = isLazy && isSafe && faultRandom.chance(0.5) && !givesUp;
  const mayLose = isLazy && !careful && (faults.some(({ kind }) => faultKindsThatLosePageCache.includes(kind)) || givesUp);
  const all = [...(careful ? moveToOneBroker(faults) : faults), ...triggeredFaults].sort((a, b) => a.atMs - b.atMs);
  return { seed, topology, configuration, workload, faultMs, faults: all, mayLose };
}

function drawTopology(random: SeededRandom): Topology {
  const size = clusterSizes[random.below(clusterSizes.length)]!;
  const racks = random.chance(0.3) ? ['a', 'b', 'c'].slice(0, 2 + random.below(2)) : undefined;
  return {
    brokers: Array.from({ length: size }, (_, index) => ({
      rack: racks === undefined ? null : racks[index % racks.length]!,
      // Brokers start in random order. One broker in six starts up to six seconds late.
      startMs: random.below(6) === 0 ? random.below(6000) : random.below(300),
    })),
  };
}

function drawConfiguration(random: SeededRandom): Configuration {
  const options: Record<string, readonly string[]> = {
    'log.index.size.max.bytes': ['24', '64', '400'],
    'log.index.interval.bytes': ['1', '500'],
    'broker.session.timeout.ms': ['1000', '2000', '6000'],
    'replica.lag.time.max.ms': ['500', '2000', '10000'],
    'metadata.log.max.record.bytes.between.snapshots': ['1500', '10000'],
    'log.journal.file.bytes': ['0', '16384', '262144'],
    'log.retention.check.interval.ms': ['1000', '5000'],
    'max.incremental.fetch.session.cache.slots': ['0', '2'],
    // Batches have 80 to 1,600 bytes, so some of them skip the journal.
    'log.journal.max.append.bytes': ['100', '300', '700'],
  };
  const properties: Record<string, string> = { ...commonProperties };
  for (const [name, values] of Object.entries(options)) {
    const value = values[random.below(values.length)]!;
    if (random.chance(0.5)) properties[name] = value;
  }
  if (properties['broker.session.timeout.ms'] === '1000') properties['broker.heartbeat.interval.ms'] = '200';
  if (random.below(8) === 0) properties['log.flush.mode'] = 'os';
  return { properties, syncMs: [0.8, 0.8, 5, 40][random.below(4)]! };
}

/** Sets a replication quota in one of five plans. The quota applies to replicas outside the ISR. */
function drawThrottle(random: SeededRandom): Record<'properties' | 'topicConfigs', Record<string, string>> {
  const role = random.chance(0.5) ? 'leader' : 'follower';
  if (!random.chance(0.2)) return { properties: {}, topicConfigs: {} };
  return {
    properties: { [`${role}.replication.throttled.rate`]: ['20000', '200000'][random.below(2)]! },
    topicConfigs: { [`${role}.replication.throttled.replicas`]: '*' },
  };
}

function addProperties(configuration: Configuration, properties: Record<string, string>): Configuration {
  return { ...configuration, properties: { ...configuration.properties, ...properties } };
}

function drawWorkload(random: SeededRandom, brokers: number, isLazy: boolean): Workload {
  // A disk may be damaged only if every record is on two disks. `safe` makes sure that enough plans meet this condition.
  const safe = brokers >= 3 && random.chance(0.4);
  const topics = Array.from({ length: 1 + random.below(4) }, (_, index) => drawTopic(random, `topic-${index}`, brokers, safe));
  const clients: ClientPlan[] = [];
  const add = (kind: ClientKind) => clients.push({ name: `${kind}-${clients.length}`, kind });
  for (const kind of clientKinds) if (random.chance(0.5)) add(kind);
  if (!clients.some(({ kind }) => kind === 'idempotent' || kind === 'acks-all')) add('idempotent');
  if (clients.length < 4) add('idempotent');
  const acts = adminActions.filter(
    (action) => isActionPossible(action, brokers, isLazy) && !(safe && action === 'alter-min-isr') && random.chance(0.5),
  );
  return { kind: 'records', topics, clients, acts };
}

function addProjectClients(random: SeededRandom, workload: Workload): Workload {
  const kinds = projectClientKinds.filter(() => random.chance(0.5));
  const { length } = workload.clients;
  return { ...workload, clients: [...workload.clients, ...kinds.map((kind, index) => ({ name: `${kind}-${length + index}`, kind }))] };
}

function drawTopic(random: SeededRandom, name: string, brokers: number, safe: boolean): TopicPlan {
  const replicationFactor = safe ? 3 : Math.min(brokers, [1, 2, 3, 3, 3, 3][random.below(6)]!);
  const configs: Record<string, string> = {};
  if (random.chance(0.2)) configs['min.insync.replicas'] = String(safe ? 2 + random.below(2) : 1 + random.below(replicationFactor));
  return { name, partitions: 1 + random.below(3), replicationFactor, configs };
}

function isActionPossible(action: AdminAction, brokers: number, isLazy: boolean): boolean {
  // An unclean election may lose acknowledged records, so use it only in plans that allow this.
  if (action === 'elect-unclean') return isLazy;
  return action !== 'reassign' || brokers > 1;
}

/** Returns the broker whose disk the plan damages. Returns undefined if there is none. */
function findDamagedBroker(faults: readonly Fault[]): string | undefined {
  const damaging = faults.find(({ kind }) => damagingFaultKinds.includes(kind));
  return damaging !== undefined && 'broker' in damaging ? damaging.broker : undefined;
}

/** True if acknowledged records of the topic are always on at least two disks. */
function hasTwoCopies({ replicationFactor, configs }: TopicPlan): boolean {
  return replicationFactor >= 3 && Number(configs['min.insync.replicas'] ?? 2) >= 2;
}

function drawFaultKinds(random: SeededRandom, { brokers, mayDamage }: { brokers: number; mayDamage: boolean }): TimedFaultKind[] {
  const possible = faultKinds.filter((kind) => {
    if (kind === 'voter-change') return brokers >= 3;
    return mayDamage || !damagingFaultKinds.includes(kind);
  });
  const drawn = possible.filter(() => random.chance(0.5));
  // Do not remove a voter in plans that replace a disk. Otherwise the voters with a complete metadata log might not be a majority.
  const kinds = drawn.includes('replace-disk') ? drawn.filter((kind) => kind !== 'voter-change') : drawn;
  return kinds.length > 0 ? kinds : [possible[random.below(possible.length)]!];
}

/**
 * Moves all faults that lose a page cache to one broker. With flush.mode=os, acknowledged records survive if only one broker loses its page
 * cache. Kills are moved too: a killed broker keeps its page cache, but cannot prove this after the restart.
 */
function moveToOneBroker(faults: readonly Fault[]): Fault[] {
  return faults
    .filter(({ kind }) => kind !== 'all-power')
    .map((fault) => ([...faultKindsThatLosePageCache, 'kill'].includes(fault.kind) ? ({ ...fault, broker: 'broker-1' } as Fault) : fault));
}
