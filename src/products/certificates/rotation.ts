import type { Cluster } from '#client';
import { memoryDisk } from '#platform';
import { type ErrorName, KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import { alterCertificates, describeCertificates, issueCertificate } from '#protocol/extensions/certificates.ts';
import { type IssuedCertificate, SecurityFiles } from '#security';
import { UserError } from '#util';

type BrokerState = ResponseOf<typeof describeCertificates>;
type Step = Omit<RequestInput<typeof alterCertificates>, 'expectedAuthorityIds'>;

/** The CA that replaces the others. */
interface NewAuthority {
  readonly id: string;
  readonly certificate: string;
  /** The private key of the CA. Set only if this process has created the CA, or has read it from a directory. */
  readonly key?: string | undefined;
}

export interface RotationOptions {
  readonly cluster: Cluster;
  /** The brokers that get new certificates, lowest id first. All other brokers lose access to the cluster. */
  readonly brokerIds: readonly number[];
  /** The directory with the CA's key. If undefined, one of the brokers has the key. */
  readonly directory: SecurityFiles | undefined;
  /** Called after each step, with a message for the user. */
  report(text: string): void;
}

/**
 * Replaces the CA of a cluster. The only state of a rotation is in the certificates of the brokers. So a rotation can stop at any point,
 * and continue in another process. The steps are: trust the new CA, use it, stop trusting the old CA. Each step starts only when all
 * brokers have completed the previous step.
 */
export class Rotation {
  readonly #options: RotationOptions;
  readonly #brokers = new Map<number, BrokerState>();
  #target: NewAuthority | undefined;

  /** Reads the state of each broker. @throws KafkaError, NetworkError */
  static async read(options: RotationOptions): Promise<Rotation> {
    const rotation = new Rotation(options);
    for (const id of options.brokerIds) await rotation.#describe(id);
    rotation.#target = rotation.#findNewAuthority();
    return rotation;
  }

  private constructor(options: RotationOptions) {
    this.#options = options;
  }

  /** Whether a rotation is in progress, which means that a broker trusts several CAs. */
  get isInProgress(): boolean {
    return this.#states.some(({ authorities }) => authorities.length > 1);
  }

  /** Whether an earlier run has created a CA with which this run can continue. */
  get hasNewAuthority(): boolean {
    return this.#target !== undefined;
  }

  /** Whether any broker still sends the cross-signed certificate: the new CA's certificate, signed by the old CA. */
  get isCrossSigned(): boolean {
    return this.#states.some(({ isCrossSigned }) => isCrossSigned);
  }

  /** Whether the rotation would lock out clients that trust only the old CA. This happens if nobody can cross-sign the new CA. */
  async wouldLockOutClients(): Promise<boolean> {
    const { directory } = this.#options;
    if (this.#states.every(({ issuerId }) => issuerId === this.#target!.id)) return false;
    const oldId = this.#states.find(({ authorities }) => authorities.length > 1)!.authorities[0]!.id;
    const [oldest] = directory === undefined ? this.#issuer.authorities : await directory.describeAuthorities();
    return oldest?.id !== oldId || !oldest.canCrossSign;
  }

  /** The certificates of the CAs that the brokers trust, as PEM. */
  get certificates(): string {
    return [...new Set(this.#states.flatMap(({ authorities }) => authorities.map(({ certificate }) => certificate)))].join('');
  }

  /** The brokers, with the names for their certificates. */
  get brokers(): { id: number; hosts: readonly string[] }[] {
    return this.#states.map(({ brokerId, hosts }) => ({ id: brokerId, hosts }));
  }

  /** The ids of the brokers that have the key of their newest CA. */
  get keyHolders(): number[] {
    return this.#states.filter(({ authorities }) => authorities.at(-1)!.hasKey).map(({ brokerId }) => brokerId);
  }

  /**
   * Creates the new CA, unless an earlier run has done so, and makes all brokers trust it. The brokers that have the key of an older CA
   * also get the key of the new CA. If no broker and no directory has a CA key, the broker with the lowest id gets the new key.
   */
  async trustNewAuthority(): Promise<void> {
    const { brokerIds, directory, report } = this.#options;
    const holders = this.#states.filter(({ authorities }) => authorities.some(({ hasKey }) => hasKey)).map(({ brokerId }) => brokerId);
    const keepers = holders.length > 0 || directory !== undefined ? holders : [brokerIds[0]!];
    this.#target ??= await this.#createAuthority();
    const { id, certificate, key = '' } = this.#target;
    // Store the key first, so that no broker trusts a CA whose key is lost.
    for (const brokerId of new Set([...keepers, ...brokerIds])) {
      if (this.#brokers.get(brokerId)!.authorities.at(-1)!.id === id) continue;
      await this.#alter(brokerId, { step: 'trust', certificates: certificate, secret: keepers.includes(brokerId) ? key : '' });
    }
    report(`${formatBrokers(brokerIds)}: the new CA is trusted.`);
  }

  /**
   * Gives each broker a certificate from the new CA. Then all brokers stop trusting older CAs, and close the connections that used
   * certificates from those CAs.
   */
  async switchBrokers(): Promise<void> {
    const { brokerIds, directory, report } = this.#options;
    for (const state of this.#states.filter(({ issuerId }) => issuerId !== this.#target!.id)) {
      const { chain, ticketSecret } = await this.#issue(state);
      await this.#alter(state.brokerId, { step: 'install', certificates: chain, secret: ticketSecret });
      report(`Broker ${state.brokerId}: the new certificate is in use.`);
    }
    await directory?.trust(directory.authorities().filter(({ id }) => id === this.#target!.id));
    for (const id of brokerIds) await this.#alter(id, { step: 'retire', certificates: '', secret: '' });
    report(`${formatBrokers(brokerIds)}: the old CA is no longer trusted.`);
  }

  /** Removes the cross-signed certificate. Clients then need the new CA. */
  async finish(): Promise<void> {
    for (const { brokerId } of this.#states.filter(({ isCrossSigned }) => isCrossSigned))
      await this.#alter(brokerId, { step: 'finish', certificates: '', secret: '' });
  }

  get #states(): BrokerState[] {
    return [...this.#brokers.values()];
  }

  /** A broker that has the key of the new CA. */
  get #issuer(): BrokerState {
    return this.#states.find(({ authorities }) => authorities.some(({ id, hasKey }) => hasKey && id === this.#target!.id))!;
  }

  /**
   * Returns the new CA that an earlier run has added. Returns undefined if the key of that CA was lost before all brokers had their new
   * certificates.
   */
  #findNewAuthority(): NewAuthority | undefined {
    const { directory } = this.#options;
    const added = this.#states.flatMap(({ authorities }) => authorities.slice(1).slice(-1));
    const inUse = added.find(({ id }) => this.#states.every(({ issuerId }) => issuerId === id));
    if (inUse !== undefined || directory === undefined) return inUse ?? added.find(({ hasKey }) => hasKey);
    const newest = directory.authorities().at(-1)!;
    return added.some(({ id }) => id === newest.id) ? newest : undefined;
  }

  async #createAuthority(): Promise<NewAuthority> {
    const { cluster, directory } = this.#options;
    if (directory === undefined) {
      const inMemory = SecurityFiles.inDirectory('/ca', { disk: memoryDisk(), clock: cluster.clock });
      await inMemory.createAuthority();
      return inMemory.authorities()[0]!;
    }
    const authorities = directory.authorities();
    const trusted = this.#states.flatMap((state) => state.authorities.map(({ id }) => id));
    if (!authorities.some(({ id }) => trusted.includes(id)))
      throw new UserError(
        `--ca=${directory.dataDirectory}: the cluster does not use the CA in this directory. Run the command without --ca.`,
      );
    // Create a new CA only if the brokers already trust the newest CA in the directory. If they do not, that CA is left over from an
    // interrupted run, so reuse it.
    if (trusted.includes(authorities.at(-1)!.id)) await directory.createAuthority();
    return directory.authorities().at(-1)!;
  }

  async #issue({ brokerId, hosts, nextPublicKey: publicKey }: BrokerState): Promise<IssuedCertificate> {
    const { cluster, directory } = this.#options;
    const { id: authorityId } = this.#target!;
    if (directory !== undefined) return directory.issue(authorityId, { brokerId, hosts, publicKey, isPermanent: true });
    const issuerId = this.#issuer.brokerId;
    return check(issuerId, await cluster.send(issuerId, issueCertificate, { authorityId, brokerId, hosts, publicKey }));
  }

  async #alter(brokerId: number, step: Step): Promise<void> {
    const expectedAuthorityIds = this.#brokers.get(brokerId)!.authorities.map(({ id }) => id);
    check(brokerId, await this.#options.cluster.send(brokerId, alterCertificates, { ...step, expectedAuthorityIds }));
    await this.#describe(brokerId);
  }

  async #describe(brokerId: number): Promise<void> {
    const state = check(brokerId, await this.#options.cluster.send(brokerId, describeCertificates, {}));
    if (state.brokerId !== brokerId) throw new UserError(`Broker ${state.brokerId} responds at the address of broker ${brokerId}.`);
    this.#brokers.set(brokerId, state);
  }
}

/** @throws KafkaError */
function check<Response extends { errorCode: ErrorName; errorMessage: string | null }>(brokerId: number, response: Response): Response {
  if (response.errorCode === 'NONE') return response;
  throw new KafkaError(response.errorCode, `broker ${brokerId}: ${response.errorMessage ?? response.errorCode}`);
}

function formatBrokers(ids: readonly number[]): string {
  return `${ids.length === 1 ? 'Broker' : 'Brokers'} ${ids.join(', ')}`;
}
