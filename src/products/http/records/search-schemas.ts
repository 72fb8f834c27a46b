import { maxUnknownIds, type RecordDecoder, recordParts, type SearchSchema, textLengthOf, toSentSchema, type UnknownSchema } from '#client';
import { HttpProblem } from '../errors/problem.ts';

/** Maximum total length of the schemas that a search keeps between fetches. They are sent to the search thread with each task. */
const maxKeptLength = 2_000_000;
/** Maximum total length of the schemas that a search may load within one fetch. */
const maxLength = 16_000_000;

/** The schemas that the background thread needs to decode records for one client's search. */
export class SearchSchemas {
  readonly #decoder: RecordDecoder;
  readonly #hasRegistry: () => boolean;
  readonly #byTopic = new Map<string, SearchSchema[]>();
  #length = 0;

  constructor(decoder: RecordDecoder, hasRegistry: () => boolean) {
    this.#decoder = decoder;
    this.#hasRegistry = hasRegistry;
  }

  /** Whether a schema registry exists. Without a registry, no record can be decoded. */
  get isActive(): boolean {
    return this.#hasRegistry();
  }

  of(topic: string): readonly SearchSchema[] {
    return this.#byTopic.get(topic) ?? [];
  }

  /**
   * Loads the given schemas. Returns true if at least one of them exists and is readable by the client.
   * @throws HttpProblem if the search would miss records, because their schemas cannot be loaded
   */
  async add(topic: string, unknown: readonly UnknownSchema[]): Promise<boolean> {
    const added: SearchSchema[] = [];
    const details = { hint: 'To search the bytes of the records instead, add decode=false.' };
    for (const { part, id } of await this.#withOwnIds(topic, unknown)) {
      const found = await this.#decoder.lookUp(topic, part, id);
      if (found !== undefined && 'hasFailed' in found) throw new HttpProblem(503, 'SCHEMA_REGISTRY_FAILED', found.error, { details });
      if (found === undefined || 'error' in found) continue;
      const { text } = found;
      this.#length += textLengthOf(text);
      if (this.#length > maxLength)
        throw new HttpProblem(413, 'MESSAGE_TOO_LARGE', 'The records have too many large schemas for a search.', { details });
      added.push({ part, id, ...toSentSchema(text) });
    }
    if (added.length > 0) this.#byTopic.set(topic, [...this.of(topic), ...added]);
    return added.length > 0;
  }

  /**
   * If the list of unknown schema ids has reached its maximum length, adds the ids from the topic's subjects. The search may have omitted
   * these ids because of that limit.
   */
  async #withOwnIds(topic: string, unknown: readonly UnknownSchema[]): Promise<UnknownSchema[]> {
    const all = [...unknown];
    for (const part of recordParts) {
      const idsIn = (schemas: readonly UnknownSchema[]) => schemas.filter((each) => each.part === part).map(({ id }) => id);
      if (idsIn(unknown).length < maxUnknownIds) continue;
      const known = new Set(idsIn([...unknown, ...this.of(topic)]));
      for (const id of await this.#decoder.findOwnIds(topic, part)) if (!known.has(id)) all.push({ part, id });
    }
    return all;
  }

  /** Clears the cached schemas if they exceed `maxKeptLength`. Call this between fetches. */
  trim(): void {
    if (this.#length <= maxKeptLength) return;
    this.#byTopic.clear();
    this.#length = 0;
  }
}
