import type { Disk, Random } from '#platform';
import {
  checkDataFormat,
  checkMetaProperties,
  explainUnfinishedRestore,
  LogDirectoryError,
  type MetaProperties,
  readMetaProperties,
  writeMetaProperties,
} from '#storage';

/** Identity of a data directory, stored in `meta.properties`: the broker id, the directory id and the cluster id. */
export class Identity {
  readonly directoryId: string;
  readonly #disk: Disk;
  readonly #directory: string;
  #properties: MetaProperties;

  private constructor(disk: Disk, directory: string, properties: MetaProperties) {
    this.#disk = disk;
    this.#directory = directory;
    this.#properties = properties;
    this.directoryId = properties.directoryId!;
  }

  /**
   * Checks that a data directory belongs to this broker. Does not lock or change the directory.
   * @throws UnknownFormatError; LogDirectoryError if the directory belongs to another broker, or is not completely restored
   */
  static check(disk: Disk, directory: string, nodeId: number): void {
    checkDataFormat(disk, directory);
    const unfinished = explainUnfinishedRestore(disk, directory);
    if (unfinished !== undefined) throw new LogDirectoryError(directory, unfinished);
    const found = readMetaProperties(disk, directory);
    if (found !== undefined) checkMetaProperties(directory, found, { nodeId });
  }

  /**
   * Reads the identity of a data directory, or creates `meta.properties` for a new directory. The caller must hold the lock of the
   * directory.
   */
  static async load(disk: Disk, directory: string, nodeId: number, random: Random): Promise<Identity> {
    const found = readMetaProperties(disk, directory);
    if (found?.directoryId !== undefined) return new Identity(disk, directory, found);
    const properties = { clusterId: found?.clusterId, nodeId, directoryId: random.uuid() };
    await writeMetaProperties(disk, directory, properties);
    return new Identity(disk, directory, properties);
  }

  /** Undefined until the broker has joined a cluster. */
  get clusterId(): string | undefined {
    return this.#properties.clusterId;
  }

  /**
   * Stores the id of the cluster that this broker has joined.
   * @throws LogDirectoryError if the directory belongs to another cluster
   */
  async joinCluster(clusterId: string): Promise<void> {
    if (clusterId === this.#properties.clusterId) return;
    checkMetaProperties(this.#directory, this.#properties, { clusterId });
    const properties = { ...this.#properties, clusterId };
    await writeMetaProperties(this.#disk, this.#directory, properties);
    this.#properties = properties;
  }
}
