import { Bucket } from '#bucket';
import { NodeClock, openObjectStore, SystemRandom } from '#platform';

/** Opens a bucket of a server from object-servers.ts, to see what the brokers have written. Close its `store` afterwards. */
export async function openServedBucket(url: string, environment: Readonly<Record<string, string>>): Promise<Bucket> {
  const store = await openObjectStore(url, environment, { retries: true });
  return new Bucket({ store }, { clock: new NodeClock(), random: new SystemRandom() });
}
