export type Environment = Readonly<Record<string, string | undefined>>;

export interface ObjectStoreOptions {
  /** Creates the directory of a `file:` URL at the first request. By default, it must exist. */
  readonly create?: boolean | undefined;
  /**
   * Whether the caller has used this directory before. If so, an empty or missing directory is treated as an unmounted disk, even if
   * `create` is set.
   */
  readonly wasUsed?: boolean | undefined;
  /** Whether to retry requests during a short outage. Intended for CLI commands, because the uploader has its own retries. */
  readonly retries?: boolean | undefined;
}
