import { RegistryError } from '../model/errors.ts';
import type { BuiltInRegistry, ConfigChange, Mode, Registration, RegistryOptions, SchemaRequest, Version } from '../model/registry.ts';
import { defaultContext } from '../model/subjects.ts';
import type { SchemaId } from '../model/wire.ts';
import type { Core, Decision, Query } from './decision.ts';
import { deleteContext, deleteSubject, deleteVersion } from './delete.ts';
import * as queries from './queries.ts';
import { checkCompatibility, findRegistered, lookUp, register } from './register.ts';
import * as settings from './settings.ts';
import { RegistryStore, type StoreOptions } from './store.ts';

const { resolveSubject, scopeOf } = settings;
const stable = { isStable: true };

/** The built-in registry. It connects each method of the interface with a query or decision of the core. */
export class TopicRegistry implements BuiltInRegistry {
  readonly #store: RegistryStore;

  constructor(options: StoreOptions) {
    this.#store = new RegistryStore(options);
  }

  /** Call it when the metadata of the broker has changed. */
  checkTopic(): void {
    this.#store.checkTopic();
  }

  onInvalidation(listener: () => void): void {
    this.#store.onInvalidation(listener);
  }

  explainReadOnly() {
    return this.#store.read(atOnce(() => this.#store.explainReadOnly()));
  }

  /**
   * Takes over the topic from another registry. Appends HIGHEST_ID records, so that this registry becomes the last writer of the topic.
   * These records also prevent the reuse of ids that the other registry has deleted.
   */
  takeOver() {
    const markAsOurs = ({ state }: Core) => {
      const contexts = [...new Set([defaultContext, ...state.contextsWithDeletedId()])];
      const records = contexts.map((context) => ({ type: 'HIGHEST_ID', context, id: state.highestId(context) }) as const);
      return { records: this.#store.explainReadOnly() === undefined ? [] : records, result: undefined };
    };
    return this.#store.write(atOnce(markAsOurs), { takesOver: true });
  }

  resolveSubject(subject: string) {
    return this.#store.read(
      atOnce(({ state }) => resolveSubject(state, subject)),
      stable,
    );
  }

  async register(subject: string, request: SchemaRequest, options: RegistryOptions = {}) {
    // Try a read first, because most registrations come from a starting producer whose schema is already registered. Such a registration
    // needs no leader, and does not wait for other writes.
    const known = await this.#store.read(
      (core) => findRegistered(core, resolveSubject(core.state, subject, options), request, options),
      stable,
    );
    const decide: Query<Decision<Registration>> = (core) => register(core, resolveSubject(core.state, subject, options), request, options);
    return known ?? this.#store.write(decide, { owner: options.owner });
  }

  lookUp(requested: string, request: SchemaRequest, options: RegistryOptions = {}) {
    return this.#store.read(function* (core) {
      const subject = resolveSubject(core.state, requested, options);
      return yield* queries.formatContent(core, subject, yield* lookUp(core, subject, request, options), options);
    }, stable);
  }

  checkCompatibility(subject: string, version: Version | undefined, request: SchemaRequest, options: RegistryOptions = {}) {
    return this.#store.read((core) => checkCompatibility(core, resolveSubject(core.state, subject, options), version, request, options));
  }

  listSubjects(options: RegistryOptions = {}) {
    return this.#store.read(({ state }) => queries.listSubjects(state, options));
  }

  listVersions(requested: string, options: RegistryOptions = {}) {
    return this.#store.read(
      atOnce(({ state }) => {
        const subject = resolveSubject(state, requested, options);
        queries.requireVersions(state, subject, options.deleted || options.deletedOnly);
        return queries.selectVersions(state, subject, options).map(({ version }) => version);
      }),
    );
  }

  listSchemas(options: RegistryOptions = {}) {
    return this.#store.read(({ state }) => queries.listSchemas(state, options));
  }

  getVersion(subject: string, version: Version, options: RegistryOptions = {}) {
    return this.#store.read(
      function* (core) {
        const found = queries.requireVersion(core.state, resolveSubject(core.state, subject, options), version, options.deleted);
        return yield* queries.formatContent(core, found.subject, queries.toSubjectVersion(found), options);
      },
      { isStable: version !== 'latest' && version !== -1 },
    );
  }

  getVersionWithMetadata(subject: string, properties: Readonly<Record<string, string>>, options: RegistryOptions = {}) {
    return this.#store.read(function* (core) {
      const found = queries
        .requireVersions(core.state, resolveSubject(core.state, subject, options), options.deleted)
        .findLast(({ schema }) => Object.entries(properties).every(([key, value]) => schema.content.metadata?.properties?.[key] === value));
      if (found === undefined) throw new RegistryError('SCHEMA_NOT_FOUND', 'Schema not found');
      return yield* queries.formatContent(core, found.subject, queries.toSubjectVersion(found), options);
    });
  }

  listReferrers(subject: string, version: Version, options: RegistryOptions = {}) {
    return this.#store.read(function* ({ state }) {
      const found = queries.requireVersion(state, resolveSubject(state, subject, options), version, true);
      const referrers = yield* queries.findReferrers(state, found.subject, [found.version]);
      return [...new Set(referrers.flatMap(({ isDeleted, schema }) => (isDeleted ? [] : [schema.id])))].sort((a, b) => a - b);
    });
  }

  getSchema(id: SchemaId, options: RegistryOptions = {}) {
    return this.#store.read(function* (core) {
      const { context, guid, content, versions } = queries.requireSchema(core.state, id, options.subject);
      const [first] = versions;
      const found = { guid, ...content, ...(options.fetchMaxId && { maxId: core.state.highestId(context) }) };
      return yield* queries.formatContent(core, first!.subject, found, options);
    }, stable);
  }

  async listVersionsOfSchema(id: SchemaId, options: RegistryOptions = {}) {
    const query = atOnce(({ state }) => queries.listVersionsOfSchema(state, id, options));
    return (await this.#store.read(query, stable)).map(({ subject, version }) => ({ subject, version }));
  }

  listIdsOfGuid(guid: string) {
    const list = ({ state }: Core) => state.schemasWithGuid(queries.requireSchema(state, guid).guid);
    return this.#store.read(atOnce((core) => list(core).map(({ context, id }) => ({ context, id }))));
  }

  deleteSubject(subject: string, options: RegistryOptions = {}) {
    return this.#store.write(({ state }) => deleteSubject(state, resolveSubject(state, subject, options), options));
  }

  deleteVersion(subject: string, version: Version, options: RegistryOptions = {}) {
    return this.#store.write(({ state }) => deleteVersion(state, resolveSubject(state, subject, options), version, options));
  }

  getConfig(subject: string | undefined, options: RegistryOptions = {}) {
    return this.#store.read(atOnce(({ state }) => settings.getConfig(state, scopeOf(subject), options)));
  }

  updateConfig(subject: string | undefined, config: ConfigChange, { owner }: RegistryOptions = {}) {
    return this.#store.write(({ state }) => settings.updateConfig(state, scopeOf(subject), config), { owner });
  }

  deleteConfig(subject: string | undefined) {
    return this.#store.write(atOnce(({ state }) => settings.deleteConfig(state, scopeOf(subject))));
  }

  getMode(subject: string | undefined, options: RegistryOptions = {}) {
    return this.#store.read(atOnce(({ state }) => settings.getMode(state, scopeOf(subject), options)));
  }

  setMode(subject: string | undefined, mode: Mode, options: RegistryOptions = {}) {
    return this.#store.write(
      atOnce(({ state }) => settings.setMode(state, scopeOf(subject), mode, options)),
      { owner: options.owner },
    );
  }

  deleteMode(subject: string | undefined) {
    return this.#store.write(atOnce(({ state }) => settings.deleteMode(state, scopeOf(subject))));
  }

  listContexts() {
    return this.#store.read(atOnce(({ state }) => queries.listContexts(state)));
  }

  deleteContext(context: string) {
    return this.#store.write(atOnce(({ state }) => deleteContext(state, context)));
  }
}

/** Wraps a synchronous function as a query. */
function atOnce<Result>(query: (core: Core) => Result): Query<Result> {
  return function* (core) {
    yield;
    return query(core);
  };
}
