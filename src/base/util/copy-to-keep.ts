/**
 * Copies bytes that will stay in memory for a long time. `Buffer.from` would return a slice of Node's pool, and a slice keeps all 64 KiB
 * alive.
 */
export function copyToKeep(bytes: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  copy.set(bytes);
  return copy;
}
