import type { SeededRandom } from '#platform';
import { SimulatedObjectServer, type SimulatedWorld } from '#simulated';
import type { Access, Deployment } from './deployment.ts';
import type { Mistake, Outage, StoreCondition } from './steps.ts';

/** Puts a server into a condition. @returns a function that ends it */
export function startCondition(server: SimulatedObjectServer, condition: StoreCondition, random: SeededRandom): () => void {
  if (condition === 'denies') {
    const names = [...server.store.objects.keys()].slice(-12).filter(() => random.chance(0.25));
    const isUnlisted = random.chance(0.3);
    for (const name of names) server.denied.set(name, { isUnlisted });
    return () => server.denied.clear();
  }
  const { meanDelayMs } = server;
  const [faulty, healthy] = {
    full: [{ condition: 'full' }, { condition: undefined }],
    refused: [{ condition: 'refused' }, { condition: undefined }],
    slow: [{ meanDelayMs: 100 }, { meanDelayMs: Math.min(meanDelayMs, 5) }],
    flaky: [{ faults: { probability: 0.2, maxLateMs: 1000 } }, { faults: undefined }],
    damages: [{ damageProbability: 0.3 }, { damageProbability: 0 }],
  }[condition];
  Object.assign(server, faulty);
  return () => void Object.assign(server, healthy);
}

/** Makes a server unreachable from some hosts. @returns a function that ends the cut */
export function cutOff(server: SimulatedObjectServer, hosts: readonly string[]): () => void {
  for (const host of hosts) server.unreachableFrom.add(host);
  return () => server.unreachableFrom.clear();
}

/** @returns a function that ends the outage */
export function startOutage(server: SimulatedObjectServer, outage: Outage, owner: Deployment, successor: Deployment): () => void {
  if (outage === 'all-requests') return cutOff(server, [...owner.hosts, ...successor.hosts]);
  const resume = outage === 'paused-successor' ? successor.pause() : undefined;
  if (outage !== 'none') server.unwritablePrefix = outage === 'large-writes' ? 'packs/' : '';
  return () => {
    server.unwritablePrefix = undefined;
    resume?.();
  };
}

/** The bucket and the key of a broker after a mistake. */
export function withMistake(access: Access, mistake: Mistake, world: SimulatedWorld): Access {
  if (mistake === 'other-key') return { ...access, key: Buffer.alloc(32, 0xff) };
  const server = new SimulatedObjectServer(world, { meanDelayMs: 1 });
  if (mistake !== 'old-copy') return { ...access, server };
  for (const [name, bytes] of access.server.store.objects) server.store.objects.set(name, bytes);
  server.condition = 'full';
  return { ...access, server };
}
