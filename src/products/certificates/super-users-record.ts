import type { Broker } from '#broker';
import { alterSettings, isRetriableFailure } from '#client';
import type { ConfigTexts } from '#metadata';
import { backoffMs, backoffs, sleep } from '#platform';
import { formatLastingSuperUsers, recordedSuperUsers } from '#security';
import { splitList } from '#text';

export type RunningBroker = Pick<Broker, 'cluster' | 'whenRunning' | 'status'>;

/**
 * Records this broker's `super.users` in the metadata. New brokers and restored clusters then know who the admin is.
 * @param properties the settings of a broker that has no unconfirmed admin
 * @throws KafkaError
 */
export async function recordSuperUsers({ cluster, status }: RunningBroker, properties: ConfigTexts): Promise<void> {
  const value = formatLastingSuperUsers(splitList(properties.get('super.users'), ';'));
  while (status.state !== 'stopping' && recordedSuperUsers(cluster.metadata).join(';') !== value) {
    try {
      return await alterSettings(cluster, { kind: 'broker', name: '' }, { 'cluster.super.users': value || null });
    } catch (error) {
      if (!isRetriableFailure(error)) throw error;
      await sleep(cluster.clock, backoffMs(backoffs.request));
    }
  }
}

/** Updates `cluster.super.users`, if it is set, on a broker without `--secure`. A stale value would give a former admin all rights after a restore. */
export async function updateRecordedSuperUsers(broker: RunningBroker, properties: ConfigTexts): Promise<void> {
  await broker.whenRunning();
  if (recordedSuperUsers(broker.cluster.metadata).length > 0) await recordSuperUsers(broker, properties);
}
