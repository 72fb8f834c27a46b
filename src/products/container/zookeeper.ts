import { isLoopback } from '#platform';
import type { UserError } from '#util';
import type { SetUp } from './set-up.ts';

const replicationSettings = [
  'offsets.topic.replication.factor',
  'default.replication.factor',
  'transaction.state.log.replication.factor',
  'min.insync.replicas',
];

/** A broker without peers, whose settings are for ZooKeeper. */
export interface ZooKeeperBroker {
  /** The value of `zookeeper.connect`. */
  readonly connect: string;
  /** Distinguishes this broker from the other brokers of its cluster. */
  readonly name: string;
  /** Whether its settings need other brokers. */
  readonly isOneOfSeveral: boolean;
  /**
   * The broker's inter-broker address, and how many brokers its settings need. Set only if it is one of several brokers, and the others can
   * reach it.
   */
  readonly member: { readonly address: string; readonly count: number } | undefined;
  /** Returns the error for the case that ZooKeeper knows another broker. */
  readonly refuse: (other: string) => UserError;
}

/**
 * Refuses a broker that expects other brokers, because it would form a cluster of its own. load.ts lifts the refusal if ZooKeeper lists
 * those brokers. A container sees only its own settings, so a broker starts if they show no sign of others. Call this only for a broker
 * without peers.
 * @returns undefined if the broker has no ZooKeeper
 */
export function checkZooKeeperBroker(setUp: SetUp, hostName: string, isContainer: boolean): ZooKeeperBroker | undefined {
  const connect = setUp.zooKeeper;
  const hasOldId = setUp.own.has('broker.id') && !setUp.own.has('node.id');
  // `broker.id` without `node.id` suggests a ZooKeeper set-up from which the user has only removed ZooKeeper.
  if (connect === undefined && !(isContainer && hasOldId)) return undefined;
  const evidence = findEvidenceOfOthers(setUp, hostName);
  if (evidence === undefined) warnIfNotFirst(setUp, hostName);
  else refuseOneOfSeveral(setUp, evidence, hostName);
  if (connect === undefined) return undefined;
  const name = setUp.own.get('node.id') ?? setUp.own.get('broker.id') ?? setUp.get('advertised.listeners') ?? 'without an id';
  const refuse = (other: string) => {
    refuseOneOfSeveral(setUp, `ZooKeeper also knows the broker ${other}`, hostName);
    return setUp.refusal()!;
  };
  const { host, port } = setUp.interBrokerAddress();
  const factor = Math.max(...replicationSettings.map((setting) => Number(setUp.get(setting) ?? 1)));
  const canJoin = evidence !== undefined && /^\d+$/.test(name) && !isLoopback(host || hostName);
  const member = canJoin ? { address: `${host || hostName}:${port}`, count: factor > 1 ? factor : 3 } : undefined;
  return { connect, name, isOneOfSeveral: evidence !== undefined, member, refuse };
}

function refuseOneOfSeveral(setUp: SetUp, evidence: string, hostName: string): void {
  const voters = setUp.variableOf('controller.quorum.voters');
  setUp.refuse(
    `This broker seems to be one of several, because ${evidence}. It could not join the others through ZooKeeper.`,
    '# Give each broker its own id, an empty volume, and the ids and inter-broker addresses of all brokers:',
    `${setUp.variableOf(setUp.own.has('broker.id') ? 'broker.id' : 'node.id')}: ${idOf(setUp)}`,
    `${voters}: ${ownVoter(setUp, hostName)},ID@HOST:PORT,...`,
    '# Or, if this is the only broker:',
    `${voters}: ${ownVoter(setUp, hostName)}`,
  );
}

/** Warns if the id or the name suggests other brokers. A single broker may have any id and name, so it still starts. */
function warnIfNotFirst(setUp: SetUp, hostName: string): void {
  const laterName = namesOf(setUp, hostName).find((name) => numberInName(name) > 1);
  // First brokers have ids such as 0, 1, 101 or 1001.
  const hint = Number(idOf(setUp)) % 100 > 1 ? `its id is ${idOf(setUp)}` : laterName && `its name is ${laterName}`;
  if (hint === undefined) return;
  setUp.notes.push(
    `this broker forms a cluster of its own, although ${hint}. If there are other brokers, give each an empty volume and ${setUp.variableOf('controller.quorum.voters')}: ${ownVoter(setUp, hostName)},ID@HOST:PORT,...`,
  );
}

/** Finds a setting with which a single Apache Kafka broker could not work. */
function findEvidenceOfOthers(setUp: SetUp, hostName: string): string | undefined {
  const replicated = replicationSettings.find((name) => Number(setUp.get(name)) > 1);
  if (replicated !== undefined) return `${setUp.sourceOf(replicated)} is ${setUp.get(replicated)}`;
  // Confluent's image keeps Kafka's default of three replicas for committed offsets, so files for one broker set this to 1.
  const isForConfluent = setUp.own.has('advertised.listeners') && !setUp.own.has('listeners') && !setUp.isForBitnami;
  const numbered = namesOf(setUp, hostName).find((name) => numberInName(name) >= 0);
  if (numbered !== undefined && isForConfluent && setUp.get('offsets.topic.replication.factor') === undefined)
    return `its name is ${numbered}, and ${setUp.sourceOf('offsets.topic.replication.factor')} has its default of 3`;
  return undefined;
}

function idOf(setUp: SetUp): string {
  return setUp.get('node.id') ?? setUp.get('broker.id') ?? '1';
}

/** This broker as an entry of `controller.quorum.voters`. */
function ownVoter(setUp: SetUp, hostName: string): string {
  const { host, port } = setUp.interBrokerAddress();
  return `${idOf(setUp)}@${host || hostName}:${port}`;
}

function namesOf(setUp: SetUp, hostName: string): string[] {
  return [setUp.interBrokerAddress().host, hostName];
}

/** The number in a host name such as kafka-2; NaN for other names. */
function numberInName(name: string): number {
  return Number(/^[a-z_-]*(?:kafka|broker)[a-z_-]*(\d\d?)$/i.exec(name)?.[1]);
}
