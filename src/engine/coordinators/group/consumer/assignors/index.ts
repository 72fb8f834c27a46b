import type { Assignor } from './assignor.ts';
import { rangeAssignor } from './range.ts';
import { uniformAssignor } from './uniform.ts';

/** The server-side assignors that clients can select (`group.remote.assignor`). */
export const assignors: readonly Assignor[] = [uniformAssignor, rangeAssignor];
export const defaultAssignor: Assignor = uniformAssignor;
