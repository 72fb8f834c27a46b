import { NodeClock, SeededRandom, silentLogger } from '#platform';
import { parseSchema } from './formats.ts';
import { RegistryError } from './model/errors.ts';
import type { EncodedRecord } from './registry/records.ts';
import type { SchemaLog, SchemaLogReader, SchemasTopic, StoredRecord } from './registry/schema-log.ts';
import type { StoreOptions } from './registry/store.ts';
import { TopicRegistry } from './registry/topic-registry.ts';

/** The topic `_schemas` in memory. Several registries can share it. */
export class MemorySchemaLog implements SchemaLog {
  records: StoredRecord[] = [];
  info: SchemasTopic | undefined;
  hasLeader = true;
  #end = 0n;

  topic(): SchemasTopic | undefined {
    return this.info;
  }

  hasSession(): boolean {
    return true;
  }

  async create(): Promise<void> {
    this.info ??= { id: 'first', isManaged: true, tombstoneRetentionMs: 86_400_000 };
  }

  async manage(): Promise<void> {
    this.info = { ...this.info!, isManaged: true };
  }

  async findEndOffset(): Promise<bigint> {
    if (!this.hasLeader) throw new RegistryError('UNKNOWN_LEADER', 'no leader');
    return this.#end;
  }

  open(): SchemaLogReader {
    let position = 0n;
    return {
      read: async () => {
        const start = this.records.findLastIndex(({ offset }) => offset < position) + 1;
        position = this.#end;
        return [{ records: this.records.slice(start), nextOffset: position }];
      },
    };
  }

  async append(_topicId: string, offset: bigint, records: readonly EncodedRecord[], writeId: string): Promise<void> {
    if (offset !== this.#end) throw new RegistryError('UNKNOWN_LEADER', 'the log has grown');
    this.add(records, writeId);
  }

  /** Without `writeId`, the records look like those of another registry. */
  add(records: readonly EncodedRecord[], writeId?: string): void {
    for (const { key, value } of records)
      this.records.push({ offset: this.#end++, key: Buffer.from(key), value: value === null ? null : Buffer.from(value), writeId });
  }

  /** Keeps the last record of each key, unless it is a tombstone. */
  compact(): void {
    const last = new Map(this.records.map((record) => [String(record.key), record]));
    this.records = this.records.filter((record) => last.get(String(record.key)) === record && record.value !== null);
  }
}

/** Creates a registry whose topic is in memory. */
export function createTestRegistry(options: Partial<StoreOptions> = {}): TopicRegistry {
  return new TopicRegistry({
    log: new MemorySchemaLog(),
    clock: new NodeClock(),
    random: new SeededRandom(++registries),
    logger: silentLogger,
    parse: parseSchema,
    maxBytes: 256 * 1024 * 1024,
    hasExternalRegistry: false,
    ...options,
  });
}

let registries = 0;
