import { type ByteRange, type ObjectStore, ObjectStoreError, type StoredObject } from '#platform/object-store.ts';

/** An object store in memory, without delays or faults. */
export class MemoryObjectStore implements ObjectStore {
  readonly location = 'memory:';
  /** The stored objects by name. Tests can change this map, for example to damage an object. */
  readonly objects = new Map<string, Buffer>();

  async put(name: string, parts: readonly Uint8Array[], { ifAbsent = false } = {}): Promise<void> {
    if (ifAbsent && this.objects.has(name)) throw new ObjectStoreError('exists', `${this.location}/${name} already exists`);
    this.objects.set(name, Buffer.concat(parts));
  }

  async rejectsDamagedUploads(): Promise<boolean> {
    return true;
  }

  async get(name: string, range?: ByteRange): Promise<Buffer> {
    const bytes = this.objects.get(name);
    if (bytes === undefined) throw new ObjectStoreError('missing', `${this.location}/${name} does not exist`);
    return Buffer.from(range === undefined ? bytes : bytes.subarray(range.position, range.position + range.length));
  }

  async *list(folder: string, { after = '', limit }: { after?: string; limit?: number } = {}): AsyncIterable<StoredObject> {
    const found = [...this.objects].filter(([name]) => name.startsWith(folder) && name > after).sort(([a], [b]) => (a < b ? -1 : 1));
    for (const [name, { length }] of found.slice(0, limit)) yield { name, bytes: length };
  }

  async delete(name: string): Promise<void> {
    this.objects.delete(name);
  }

  close(): void {}
}
