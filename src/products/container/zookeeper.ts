import { isLoopback } from '#platform';
import type { UserError } from '#util';
import type { SetUp } from './set-up.ts';

const replicationSettings = [
  'offsets.topic.replication.factor',
  'default.replication.factor',
  'transaction.state.log.replication.factor',
  'min.insync.replicas',
];

/** A broker that has no configured peers, and whose settings were written for a ZooKeeper-based cluster. */
export interface ZooKeeperBroker {
  /** The value of `zookeeper.connect`. */
  readonly connect: string;
  /** Distinguishes this broker from the other brokers of its cluster. */
  readonly name: string;
  /** Whether the broker's settings can work only in a cluster with other brokers. */
  readonly isOneOfSeveral: boolean;
  /**
   * The broker's inter-broker address, and the number of brokers that its settings require. Set only if the broker is one of several, and
   * the other brokers can reach that address.
   */
  readonly member: { readonly address: string; readonly count: number } | undefined;
  /** Creates the error that stops this broker if ZooKeeper lists another broker. */
  readonly refuse: (other: string) => UserError;
}

/**
 * Checks a broker that has no configured peers. If its settings suggest that other brokers exist, records a startup error, because the
 * broker would form a separate cluster. load.ts ignores this error if it finds the other brokers in ZooKeeper. The check can miss other
 * brokers, because a container sees only its own settings.
 * @returns undefined if the broker has no ZooKeeper address
 */
export function checkZooKeeperBroker(setUp: SetUp, hostName: string, isContainer: boolean): ZooKeeperBroker | undefined {
  const connect = setUp.zooKeeper;
  const hasOldId = setUp.own.has('broker.id') && !setUp.own.has('node.id');
  // Also check a container that has `broker.id` but no `node.id`. The user has probably removed ZooKeeper from an old set-up and changed
  // nothing else.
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

/**
 * Warns if the broker's id or host name suggests that the cluster has other brokers. The broker still starts, because a single broker may
 * have any id and name.
 */
function warnIfNotFirst(setUp: SetUp, hostName: string): void {
  const laterName = namesOf(setUp, hostName).find((name) => numberInName(name) > 1);
  // The first broker of a cluster usually has an id such as 0, 1, 101 or 1001.
  const hint = Number(idOf(setUp)) % 100 > 1 ? `its id is ${idOf(setUp)}` : laterName && `its name is ${laterName}`;
  if (hint === undefined) return;
  setUp.notes.push(
    `this broker forms a cluster of its own, although ${hint}. If there are other brokers, give each an empty volume and ${setUp.variableOf('controller.quorum.voters')}: ${ownVoter(setUp, hostName)},ID@HOST:PORT,...`,
  );
}

/** Looks for a sign that the cluster has other brokers: a setting that could not work in Apache Kafka with only one broker. */
function findEvidenceOfOthers(setUp: SetUp, hostName: string): string | undefined {
  const replicated = replicationSettings.find((name) => Number(setUp.get(name)) > 1);
  if (replicated !== undefined) return `${setUp.sourceOf(replicated)} is ${setUp.get(replicated)}`;
  // Confluent's image keeps Kafka's default of three replicas for the offsets topic. So a Compose file for a single broker sets
  // `offsets.topic.replication.factor` to 1.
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
