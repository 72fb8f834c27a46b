import type { ClientQuotasImage, QuotaEntity } from '#metadata';

/** Maximum number of clients whose quota is cached. Without a limit, clients could fill the memory by using many different client ids. */
const maxCachedClients = 10_000;

/** The quota of a client. All clients with the same `user` and `clientId` share it. */
export interface ClientLimit {
  readonly limit: number;
  /**
   * The user, or the IP address for `connection_creation_rate`. Undefined if the quota applies to the client id, regardless of the user.
   */
  readonly user: string | undefined;
  /** Undefined if all clients of the user share the quota. */
  readonly clientId: string | undefined;
}

/** The entities whose quotas can apply to a client, by descending precedence. null stands for the default. */
function entitiesOf(user: string, clientId: string): readonly QuotaEntity[] {
  return [
    { user, clientId },
    { user, clientId: null },
    { user },
    { user: null, clientId },
    { user: null, clientId: null },
    { user: null },
    { clientId },
    { clientId: null },
  ];
}

/** Finds the limit of each client for one kind of quota, such as `producer_byte_rate`. */
export class QuotaLimits {
  readonly #name: string;
  readonly #image: ClientQuotasImage;
  /** null for clients without a quota. */
  readonly #cache = new Map<string, ClientLimit | null>();

  constructor(name: string, image: ClientQuotasImage) {
    this.#name = name;
    this.#image = image;
  }

  /** Finds the quota of a client with Kafka's precedence. */
  ofClient(user: string, clientId: string): ClientLimit | null {
    const key = `${user.length} ${user} ${clientId}`;
    const cached = this.#cache.get(key);
    return cached === undefined ? this.#remember(key, this.#findForClient(user, clientId)) : cached;
  }

  /** Finds the quota of an IP address. */
  ofAddress(ip: string): ClientLimit | null {
    const limit = this.#limitOf({ ip }) ?? this.#limitOf({ ip: null });
    return limit === undefined ? null : { limit, user: ip, clientId: undefined };
  }

  #findForClient(user: string, clientId: string): ClientLimit | null {
    for (const entity of entitiesOf(user, clientId)) {
      const limit = this.#limitOf(entity);
      if (limit === undefined) continue;
      return { limit, user: entity.user === undefined ? undefined : user, clientId: entity.clientId === undefined ? undefined : clientId };
    }
    return null;
  }

  #limitOf(entity: QuotaEntity): number | undefined {
    return this.#image.of(entity).get(this.#name);
  }

  #remember(key: string, found: ClientLimit | null): ClientLimit | null {
    if (this.#cache.size >= maxCachedClients) this.#cache.clear();
    this.#cache.set(key, found);
    return found;
  }
}
