import type { DnsAnswer } from '#platform/host-lookups.ts';

/** The IP addresses of simulated hosts, and what DNS answers for their names. Without faults, answers are immediate and correct. */
export class SimulatedDns {
  readonly #addresses = new Map<string, string>();
  readonly #aliases = new Map<string, string>();
  /** Injected wrong DNS answers, keyed by the querying host and the queried name. */
  readonly #wrongAnswers = new Map<string, DnsAnswer>();
  readonly #delaysMs = new Map<string, number>();

  /** Gives a new host the next free address. */
  addHost(name: string): void {
    const number = this.#addresses.size + 1;
    this.#addresses.set(name, `10.0.${number >> 8}.${number & 0xff}`);
  }

  /** Adds another name under which a host can be reached. */
  addAlias(alias: string, name: string): void {
    this.#aliases.set(alias, name);
  }

  /** The current IP address of a host or an alias. */
  addressOf(name: string): string | undefined {
    return this.#addresses.get(this.#aliases.get(name) ?? name);
  }

  /** Returns the host that currently has this IP address. */
  hostAt(address: string): string | undefined {
    for (const [name, own] of this.#addresses) if (own === address) return name;
    return undefined;
  }

  /** Gives each of two hosts the address of the other. Stop their processes first, because open connections are not affected. */
  swapAddresses(one: string, other: string): void {
    const address = this.#addresses.get(one)!;
    this.#addresses.set(one, this.#addresses.get(other)!);
    this.#addresses.set(other, address);
  }

  /**
   * Simulates a stale DNS cache: the hosts in `askers` keep getting their current answer for `name`, even if the address changes. {@link
   * correct} ends this fault.
   */
  freeze(name: string, askers: readonly string[]): void {
    for (const asker of askers) this.#wrongAnswers.set(`${asker} ${name}`, this.answer(name, asker));
  }

  /** Makes lookups of `name` fail on the hosts in `askers`, until {@link correct} is called. */
  hide(name: string, askers: readonly string[]): void {
    for (const asker of askers) this.#wrongAnswers.set(`${asker} ${name}`, { errorCode: 'ENOTFOUND' });
  }

  /** Makes `name` resolve to `addresses` on the hosts in `askers`, until {@link correct} is called. */
  override(name: string, addresses: readonly string[], askers: readonly string[]): void {
    for (const asker of askers) this.#wrongAnswers.set(`${asker} ${name}`, { addresses });
  }

  /** Gives all hosts the correct answer for a name again. */
  correct(name: string): void {
    for (const asker of this.#addresses.keys()) this.#wrongAnswers.delete(`${asker} ${name}`);
  }

  /** Sets how long each DNS lookup takes on the hosts in `askers`. */
  setDelay(delayMs: number, askers: readonly string[]): void {
    for (const asker of askers) this.#delaysMs.set(asker, delayMs);
  }

  delayMsOf(asker: string): number {
    return this.#delaysMs.get(asker) ?? 0;
  }

  answer(name: string, asker: string): DnsAnswer {
    const address = this.addressOf(name);
    return this.#wrongAnswers.get(`${asker} ${name}`) ?? (address === undefined ? { errorCode: 'ENOTFOUND' } : { addresses: [address] });
  }
}
