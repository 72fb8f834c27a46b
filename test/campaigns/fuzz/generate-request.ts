import { SeededRandom } from '#platform';
import { attacks } from './attacks.ts';
import { hostileChanges, pick } from './hostile-values.ts';
import { generateHttpRequest } from './http-requests.ts';
import { generateKafkaRequest } from './kafka-requests.ts';
import type { Delivery, FuzzRequest, User } from './request.ts';

const deliveries: readonly Delivery[] = ['in small pieces', 'pipelined', 'unfinished'];
/** Repeated users are more likely. */
const users: readonly User[] = [...Array<User>(9).fill('limited'), ...Array<User>(8).fill('admin'), 'nobody', 'nobody', 'unauthenticated'];

/**
 * Returns the requests with this number: one hostile request, or the steps of an attack. They depend only on the seed and the number, not on
 * the responses of the brokers.
 */
export function generateRequests(seed: number, number: number): FuzzRequest[] {
  const random = new SeededRandom(`${seed}/${number}`);
  const common = { number, broker: 1 + random.below(3), user: pick(random, users), delivery: 'whole' as const, changes: [] };
  let ticket = random.below(2_000);
  for (const { share, attack } of attacks) {
    ticket -= share;
    if (ticket >= 0) continue;
    const delivery = random.chance(0.1) ? 'parallel' : 'whole';
    return attack(random, number).map((step) => ({ ...common, delivery, ...step }));
  }
  return [
    {
      ...common,
      ...(random.chance(0.1) && { delivery: pick(random, deliveries) }),
      ...(random.chance(0.1) && { changes: hostileChanges(random, 0) }),
      ...(random.chance(0.35) ? generateHttpRequest(random) : generateKafkaRequest(random)),
    },
  ];
}
