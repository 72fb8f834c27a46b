import { Optimization } from './optimization.ts';

export const earlyFreeing = new Optimization();

/** Frees the memory of a buffer without waiting for the garbage collector. The buffer must not be in Node's shared pool. */
export function freeMemory({ buffer }: Buffer): void {
  if (earlyFreeing.isActive) (buffer as ArrayBuffer).transfer(0);
}
