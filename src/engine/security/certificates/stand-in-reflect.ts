/**
 * Replaces the global `Reflect` until {@link restoreReflect}, so that a polyfill changes only the stand-in. An embedded cluster must not
 * change the globals of its host. No code of the host runs in between, because modules are evaluated synchronously.
 */
const original = Reflect;
globalThis.Reflect = Object.create(original) as typeof Reflect;

export function restoreReflect(): void {
  globalThis.Reflect = original;
}
