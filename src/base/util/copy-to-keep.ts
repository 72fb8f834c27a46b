/**
 * Copies bytes that will stay in memory for a long time. Avoids `Buffer.from`, which would return a slice of Node's buffer pool. Such a
 * slice keeps the whole 64 KiB pool from being garbage collected.
 */
export function copyToKeep(bytes: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  copy.set(bytes);
  return copy;
}
