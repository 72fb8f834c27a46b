/** A map whose keys are a topic and a partition index. Unlike a map with keys such as `orders/3`, a lookup creates and hashes no string. */
export class PartitionMap<Value> {
  readonly #byTopic = new Map<string, Map<number, Value>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** @param topic the name or the id of a topic */
  get(topic: string, partition: number): Value | undefined {
    return this.#byTopic.get(topic)?.get(partition);
  }

  set(topic: string, partition: number, value: Value): void {
    let partitions = this.#byTopic.get(topic);
    if (partitions === undefined) this.#byTopic.set(topic, (partitions = new Map()));
    if (!partitions.has(partition)) this.#size++;
    partitions.set(partition, value);
  }

  /** @returns whether the map had the partition */
  delete(topic: string, partition: number): boolean {
    const partitions = this.#byTopic.get(topic);
    if (!partitions?.delete(partition)) return false;
    if (partitions.size === 0) this.#byTopic.delete(topic);
    this.#size--;
    return true;
  }

  clear(): void {
    if (this.#size > 0) this.#byTopic.clear();
    this.#size = 0;
  }

  /** The values, grouped by topic. */
  *values(): Generator<Value> {
    for (const partitions of this.#byTopic.values()) yield* partitions.values();
  }
}
