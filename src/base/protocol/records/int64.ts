/**
 * Reads and writes big-endian int64 fields by copying their bytes through one shared `DataView`. The alternatives are slower:
 * `Buffer.readBigInt64BE` creates several temporary bigints, and a new `DataView` is slow to create.
 */
const scratch = new DataView(new ArrayBuffer(8));

export function readInt64(bytes: Buffer, at: number): bigint {
  scratch.setInt32(0, bytes.readInt32BE(at));
  scratch.setInt32(4, bytes.readInt32BE(at + 4));
  return scratch.getBigInt64(0);
}

/** @throws RangeError if the value does not fit into an int64 */
export function writeInt64(bytes: Buffer, at: number, value: bigint): void {
  scratch.setBigInt64(0, value);
  if (scratch.getBigInt64(0) !== value) throw new RangeError(`the value ${value} is out of range for the type int64`);
  if (at < 0 || at + 8 > bytes.length) throw new RangeError(`position ${at} is outside the buffer`);
  for (let index = 0; index < 8; index++) bytes[at + index] = scratch.getUint8(index);
}
