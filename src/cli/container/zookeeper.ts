import type { CliError } from '../cli-error.ts';
import type { SetUp } from './set-up.ts';

const replicationSettings = [
  'offsets.topic.replication.factor',
  'default.replication.factor',
  'transaction.state.log.replication.factor',
  'min.insync.replicas',
];

/** A broker that runs alone, but whose settings are for ZooKeeper. */
export interface ZooKeeperBroker {
  /** The value of `zookeeper.connect`. */
  readonly connect: string;
  /** Tells this broker from the others of its cluster. */
  readonly name: string;
  readonly hasSignOfOthers: boolean;
  /** Returns the error for the case that ZooKeeper knows another broker. */
  readonly refuse: (other: string) => CliError;
}

/**
 * Refuses a broker that expects to find others through ZooKeeper. It would otherwise form a cluster of its own. One container sees only its
 * own settings, so this function looks for signs of the others. Call it only for a broker without peers.
 * @returns undefined if the broker has no ZooKeeper
 */
export function checkZooKeeperBroker(setUp: SetUp, hostName: string, isContainer: boolean): ZooKeeperBroker | undefined {
  const connect = setUp.zooKeeper;
  const hasOldId = setUp.own.has('broker.id') && !setUp.own.has('node.id');
  // The old name of the id shows a file from which the user has only removed ZooKeeper.
  if (connect === undefined && !(isContainer && hasOldId)) return undefined;
  const sign = findSignOfOthers(setUp, hostName);
  if (sign !== undefined) refuseOneOfSeveral(setUp, sign, hostName);
  if (connect === undefined) return undefined;
  const name = setUp.own.get('node.id') ?? setUp.own.get('broker.id') ?? setUp.get('advertised.listeners') ?? 'without an id';
  const refuse = (other: string) => {
    refuseOneOfSeveral(setUp, `ZooKeeper also knows the broker ${other}`, hostName);
    return setUp.refusal()!;
  };
  return { connect, name, hasSignOfOthers: sign !== undefined, refuse };
}

function refuseOneOfSeveral(setUp: SetUp, sign: string, hostName: string): void {
  const id = setUp.get('node.id') ?? setUp.get('broker.id') ?? '1';
  const { host, port } = setUp.interBrokerAddress();
  const own = `${id}@${host || hostName}:${port}`;
  const voters = setUp.sourceOf('controller.quorum.voters');
  setUp.refuse(
    `This broker seems to be one of several, because ${sign}. Brokers cannot form a cluster through ZooKeeper here.`,
    '# Give each broker its own id, an empty volume, and the ids and inter-broker addresses of all brokers:',
    `${setUp.sourceOf(setUp.own.has('broker.id') ? 'broker.id' : 'node.id')}: ${id}`,
    `${voters}: ${own},ID@HOST:PORT,...`,
    '# Or, if this is the only broker:',
    `${voters}: ${own}`,
  );
}

function findSignOfOthers(setUp: SetUp, hostName: string): string | undefined {
  const replicated = replicationSettings.find((name) => Number(setUp.get(name)) > 1);
  if (replicated !== undefined) return `${setUp.sourceOf(replicated)} is ${setUp.get(replicated)}`;
  // First brokers have ids such as 0, 1, 101 or 1001.
  const id = Number(setUp.get('node.id') ?? setUp.get('broker.id'));
  if (id % 100 > 1) return `its id is ${id}`;
  const names = [setUp.interBrokerAddress().host, hostName];
  const numberOf = (name: string) => Number(/^[a-z_-]*(?:kafka|broker)[a-z_-]*(\d\d?)$/i.exec(name)?.[1]);
  const later = names.find((name) => numberOf(name) > 1);
  if (later !== undefined) return `its name is ${later}`;
  // Confluent's image keeps Kafka's default of three replicas for committed offsets, so files for one broker set this to 1.
  const isForConfluent = setUp.own.has('advertised.listeners') && !setUp.own.has('listeners') && !setUp.isForBitnami;
  const numbered = names.find((name) => numberOf(name) >= 0);
  if (numbered !== undefined && isForConfluent && setUp.get('offsets.topic.replication.factor') === undefined)
    return `its name is ${numbered}, and ${setUp.sourceOf('offsets.topic.replication.factor')} has its default of 3`;
  return undefined;
}
