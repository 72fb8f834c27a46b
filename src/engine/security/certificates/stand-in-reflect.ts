/**
 * Replaces the global `Reflect` with a temporary object until {@link restoreReflect} is called. A polyfill then changes only the temporary
 * object. An embedded cluster must not change the globals of its host program. No code of the host program runs in between, because modules
 * are evaluated synchronously.
 */
const original = Reflect;
globalThis.Reflect = Object.create(original) as typeof Reflect;

export function restoreReflect(): void {
  globalThis.Reflect = original;
}
