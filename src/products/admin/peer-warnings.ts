import { type Cluster, ClusterWithTimeouts, ifAvailable } from '#client';
import { formatAddress } from '#platform';
import { describeBrokers } from './brokers.ts';
import { describeSettings } from './describe-settings.ts';

const timeoutMs = 3_000;

/**
 * Finds the brokers that were started without --peers, in a cluster of several brokers. Skips a broker whose settings are unknown. Call
 * this only if the cluster supports goals. A cluster without goals runs Apache Kafka, which has no --peers.
 */
export async function findPeerWarnings(anyCluster: Cluster): Promise<{ problem: string; advice: string }[]> {
  const cluster = new ClusterWithTimeouts(anyCluster, 0, timeoutMs);
  const registered = (await ifAvailable(() => describeBrokers(cluster)))?.brokers ?? [];
  if (registered.length < 2) return [];
  const brokers = await Promise.all(
    registered.map(async ({ brokerId: id, isFenced, host, port }) => {
      const settings = isFenced ? [] : await ifAvailable(() => describeSettings(cluster, { kind: 'broker', name: String(id) }));
      const given = (setting: string) => settings?.find(({ name, source }) => name === setting && source === 'file or flag')?.value;
      // Prefer the first advertised listener, because brokers use it to connect to each other. This client may be using another listener.
      const address = given('advertised.listeners')?.match(/:\/\/([^,]+)/)?.[1] ?? formatAddress({ host, port });
      return { id, address, lacksPeers: given('controller.quorum.bootstrap.servers') === '' };
    }),
  );
  const peersOf = (id: number) => brokers.filter((other) => other.id !== id).map(({ address }) => address);
  return brokers
    .filter(({ lacksPeers }) => lacksPeers)
    .map(({ id }) => ({
      problem: `broker ${id} was started without --peers, so on a new disk it would form a second cluster`,
      advice: `Add --peers=${peersOf(id).join(',')} at its next restart.`,
    }));
}
