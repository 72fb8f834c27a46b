import { splitList } from '#notation';
import type { SetUp } from './set-up.ts';

const replicationSettings = [
  'offsets.topic.replication.factor',
  'default.replication.factor',
  'transaction.state.log.replication.factor',
  'min.insync.replicas',
];

/**
 * Refuses a broker that expects to find others through ZooKeeper. It would otherwise form a cluster of its own. One container sees only its
 * own settings, so this function looks for signs of the others.
 */
export function refuseZooKeeperCluster(setUp: SetUp, hostName: string): void {
  const sign = findSignOfOthers(setUp, hostName);
  if (sign === undefined) return;
  const { text, lines } = explainVoters(setUp, sign, hostName);
  setUp.refuse(text, ...lines);
}

/** Tells the user how to replace ZooKeeper. @param sign why the cluster seems to have several brokers */
export function explainVoters(setUp: SetUp, sign: string, hostName: string): { text: string; lines: string[] } {
  const id = setUp.get('node.id') ?? setUp.get('broker.id') ?? '1';
  const { host, port } = interBrokerAddress(setUp);
  const own = `${id}@${host || hostName}:${port}`;
  const voters = setUp.sourceOf('controller.quorum.voters');
  return {
    text: `This broker seems to be one of several, because ${sign}. Brokers cannot find each other through ZooKeeper here.`,
    lines: [
      '# Give each broker its own id, and all of them the same list of ids and inter-broker addresses:',
      `${setUp.sourceOf(setUp.own.has('broker.id') ? 'broker.id' : 'node.id')}: ${id}`,
      `${voters}: ${own},ID@HOST:PORT,...`,
      '# If this is the only broker:',
      `${voters}: ${own}`,
    ],
  };
}

function findSignOfOthers(setUp: SetUp, hostName: string): string | undefined {
  const replicated = replicationSettings.find((name) => Number(setUp.get(name)) > 1);
  if (replicated !== undefined) return `${setUp.sourceOf(replicated)} is ${setUp.get(replicated)}`;
  // First brokers have ids such as 0, 1, 101 or 1001.
  const id = Number(setUp.get('node.id') ?? setUp.get('broker.id'));
  if (id % 100 > 1) return `its id is ${id}`;
  const names = [interBrokerAddress(setUp).host, hostName];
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

function interBrokerAddress(setUp: SetUp): { host: string; port: string } {
  const name = setUp.get('inter.broker.listener.name') ?? setUp.get('security.inter.broker.protocol') ?? 'PLAINTEXT';
  const entries = splitList(setUp.get('advertised.listeners') ?? setUp.get('listeners'));
  const [, host = '', port = '9092'] =
    /:\/\/(.*):(\d+)$/.exec(entries.find((entry) => entry.startsWith(`${name}:`)) ?? entries[0] ?? '') ?? [];
  return { host: host === '0.0.0.0' ? '' : host, port };
}
