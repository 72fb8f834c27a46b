import { totalmem } from 'node:os';

/** Memory limit of the container (cgroup v1 or v2). Undefined if the process may use all memory of the machine. */
export function containerMemoryBytes(): number | undefined {
  const limit = process.constrainedMemory();
  return limit > 0 && limit < totalmem() ? limit : undefined;
}
