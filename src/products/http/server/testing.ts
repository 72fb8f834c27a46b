import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { NodeClock } from '#platform';
import { anonymous, type MemoryAccount, MemoryBudget } from '#transport';
import { Semaphore } from '#util';
import { BodyMemory } from '../request/body-memory.ts';
import { RequestBody } from '../request/request-body.ts';
import { ClientQuota } from './client-quota.ts';
import { defaultHttpLimits } from './http-limits.ts';

const clock = new NodeClock();

export function bodyMemoryOf(memoryTimeoutMs = defaultHttpLimits.memoryTimeoutMs): BodyMemory {
  return new BodyMemory({ clock, limits: { ...defaultHttpLimits, memoryTimeoutMs } });
}

/** Creates the body of a request from a client without quotas. */
export function bodyOf(
  content: string | Uint8Array,
  share: MemoryAccount = new MemoryBudget(2 ** 29).http,
  memory = bodyMemoryOf(),
): RequestBody {
  const stream = Object.assign(Readable.from([Buffer.from(content)]), { headers: {} }) as IncomingMessage;
  const quota = new ClientQuota(undefined, { principal: anonymous, clientId: 'http', brokerId: undefined }, undefined, clock);
  return new RequestBody(stream, { maxBytes: defaultHttpLimits.bodyBytes, memory, share, quota, clock, parsing: new Semaphore(1) });
}
