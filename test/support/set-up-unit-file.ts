/** Vitest runs this before each file of `npm test`, except the one with real brokers. */
import { afterAll, afterEach } from 'vitest';
import { rejectSocketsAndProcesses, rethrowRejection } from './unit-guard.ts';

rejectSocketsAndProcesses();
afterEach(rethrowRejection);
afterAll(rethrowRejection);
