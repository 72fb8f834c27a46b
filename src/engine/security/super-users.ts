/**
 * Keeps an existing user from becoming a super user by having the name of the first admin. That name is chosen before any broker has read
 * the metadata, so it starts as unconfirmed. See docs/internals/certificates.md.
 */
import type { MetadataImage } from '#metadata';
import { splitList } from '#text';

/** The key in a broker's generated settings that names the unconfirmed admin. It is no broker config, but travels with `super.users`. */
export const unconfirmedAdminKey = 'unconfirmed.admin';

/** The principals in `super.users` of the broker that started last. Empty if no broker has recorded them. */
export function recordedSuperUsers({ configs }: Pick<MetadataImage, 'configs'>): string[] {
  return splitList(configs.of('broker', '').get('cluster.super.users'), ';');
}

/** Removes the unconfirmed admin from `super.users`, unless the cluster has recorded that user as a super user. */
export function withoutUnconfirmedAdmin(
  superUsers: readonly string[],
  unconfirmedAdmin: string | undefined,
  image: Pick<MetadataImage, 'configs'>,
): string[] {
  const principal = `User:${unconfirmedAdmin}`;
  const isWithheld = unconfirmedAdmin !== undefined && !recordedSuperUsers(image).includes(principal);
  return superUsers.filter((name) => !isWithheld || name !== principal);
}

/** Omits ANONYMOUS from super users that others copy. With --insecure, every client has full access, and nobody must inherit that. */
export function formatLastingSuperUsers(superUsers: readonly string[]): string {
  return superUsers.filter((name) => name !== 'User:ANONYMOUS').join(';');
}

/** The super users of a running broker. */
export class SuperUsers {
  readonly #configured: readonly string[];
  readonly #unconfirmedAdmin: () => string | undefined;
  readonly #image: () => Pick<MetadataImage, 'configs'>;
  #last: { admin: string | undefined; configs: unknown; principals: ReadonlySet<string> } | undefined;

  /** @param setting the value of `super.users` */
  constructor(
    setting: string | undefined,
    image: () => Pick<MetadataImage, 'configs'>,
    unconfirmedAdmin: () => string | undefined = () => undefined,
  ) {
    this.#configured = splitList(setting, ';');
    this.#image = image;
    this.#unconfirmedAdmin = unconfirmedAdmin;
  }

  /** The principals with full access. Returns the same set until it may have changed, so that callers can cache decisions. */
  current(): ReadonlySet<string> {
    const admin = this.#unconfirmedAdmin();
    const configs = admin === undefined ? undefined : this.#image().configs;
    if (this.#last === undefined || this.#last.admin !== admin || this.#last.configs !== configs)
      this.#last = { admin, configs, principals: new Set(withoutUnconfirmedAdmin(this.#configured, admin, this.#image())) };
    return this.#last.principals;
  }

  has(principal: string): boolean {
    return this.current().has(principal);
  }

  /** The settings that a joining broker copies. An unconfirmed admin stays unconfirmed there. */
  settingsForJoin(): Record<string, string> {
    const admin = this.#unconfirmedAdmin();
    return { 'super.users': formatLastingSuperUsers(this.#configured), ...(admin !== undefined && { [unconfirmedAdminKey]: admin }) };
  }
}
