/** Address of a broker, a gateway or a load balancer. */
export type Address = string | URL;

/** The addresses of a cluster. All requests go to the same address until it is down. */
export class Addresses {
  readonly #urls: readonly string[];
  #current = 0;

  /** @throws TypeError if an address is invalid */
  constructor(addresses: Address | readonly Address[]) {
    // Split at commas, because Kafka clients also take a comma-separated list of addresses.
    this.#urls = [addresses].flat().flatMap((address) => textOf(address).split(',').map(toBaseUrl));
    if (this.#urls.length === 0) throw new TypeError('The list of addresses is empty');
  }

  get count(): number {
    return this.#urls.length;
  }

  get current(): string {
    return this.#urls[this.#current]!;
  }

  /** Switches to the next address, unless another request has already done so. */
  leave(url: string): void {
    if (url === this.current) this.#current = (this.#current + 1) % this.#urls.length;
  }
}

function textOf(address: Address): string {
  const text: unknown = Object(address).href ?? address;
  if (typeof text !== 'string') throw new TypeError(`"addresses" must be a URL such as http://localhost:8080, not ${typeof address}`);
  return text;
}

function toBaseUrl(address: string): string {
  const text = address.trim().replace(/\/+$/, '');
  // Keep an empty or relative address unchanged. In a browser, it refers to the server that served the page.
  if (text === '' || text.startsWith('/')) return text;
  const url = text.includes('://') ? text : `http://${text}`;
  if (!/^https?:/i.test(url) || !URL.canParse(url))
    throw new TypeError(`"${address}" is not an HTTP address, such as http://localhost:8080`);
  return url;
}
