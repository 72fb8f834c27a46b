import { SeededRandom } from '#platform';
import { hostileChanges, pick } from './hostile-values.ts';
import { generateHttpRequest } from './http-requests.ts';
import { generateKafkaRequest } from './kafka-requests.ts';
import type { Delivery, FuzzRequest } from './request.ts';

const deliveries: readonly Delivery[] = ['in small pieces', 'pipelined', 'unfinished'];

/** Returns the request with this number. It depends only on the seed and the number, not on the responses of the brokers. */
export function generateRequest(seed: number, number: number): FuzzRequest {
  const random = new SeededRandom(`${seed}/${number}`);
  const common = {
    number,
    broker: 1 + random.below(3),
    delivery: random.chance(0.1) ? pick(random, deliveries) : ('whole' as const),
    changes: random.chance(0.1) ? hostileChanges(random, 0) : [],
  };
  return { ...common, ...(random.chance(0.12) ? generateHttpRequest(random) : generateKafkaRequest(random)) };
}
