import { finishSteps } from '#util';
import type { EffectiveConfigs } from '../configs/effective-configs.ts';
import type { MetadataImage } from '../image/image.ts';
import { encodeRecord, metadataVersionOf } from '../image/records.ts';
import { fencingRecords } from './fencing.ts';

/**
 * Fences all brokers except one, to recover a cluster from the only surviving broker. The metadata may still list the lost brokers as
 * unfenced. Without fencing, a lost broker could be elected as leader when the surviving broker restarts.
 */
export function fenceOtherBrokers(image: MetadataImage, survivor: number, configs: EffectiveConfigs): Buffer[] {
  const others = image.brokers.all().filter(({ fenced, id }) => id !== survivor && !fenced);
  return finishSteps(fencingRecords({ image, configs }, others)).map((record) => encodeRecord(record, metadataVersionOf(image)));
}
