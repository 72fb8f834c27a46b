/** Decides which host names HTTP requests may use in the Host header. */
export class AllowedHosts {
  readonly #patterns: readonly string[];
  readonly #knownNames: () => Iterable<string>;

  /**
   * @param patterns configured names: `kafka.example.org`, `*.example.org` for all subdomains, `*` for any
   * @param knownNames the names of this machine and of the cluster's brokers
   */
  constructor(patterns: readonly string[], knownNames: () => Iterable<string>) {
    this.#patterns = patterns.map((pattern) => pattern.toLowerCase());
    this.#knownNames = knownNames;
  }

  /** @param name as returned by {@link hostNameOf} */
  allows(name: string): boolean {
    return isUnownedName(name) || this.#patterns.some((pattern) => matchesPattern(pattern, name)) || this.#isKnownName(name);
  }

  /** True for a known host name, or for its first label. A DNS resolver can complete the label `kafka-1` to `kafka-1.example.org`. */
  #isKnownName(name: string): boolean {
    const hasOneLabel = !name.includes('.');
    for (const host of this.#knownNames()) {
      const known = host.toLowerCase().replace(/\.$/, '');
      if (known === name || (hasOneLabel && known.startsWith(`${name}.`))) return true;
    }
    return false;
  }
}

/** Extracts the host name from a Host header: in lower case, without port and trailing dot. IPv6 addresses keep their brackets. */
export function hostNameOf(header: string): string {
  return header.trim().toLowerCase().replace(/:\d*$/, '').replace(/\.$/, '');
}

/**
 * True for host names that are safe from DNS rebinding, because nobody can register them in public DNS. These are IP addresses,
 * `localhost`, and names under `.internal`. An empty Host header is safe too, because browsers never send it. Other names without a dot are
 * not safe, because some top-level domains have addresses.
 */
function isUnownedName(name: string): boolean {
  return (
    name === '' ||
    name === 'localhost' ||
    name.endsWith('.localhost') ||
    name.endsWith('.internal') ||
    /^\d{1,3}(\.\d{1,3}){3}$/.test(name) ||
    /^\[[\da-f:.]+(%[\w.%-]+)?\]$/.test(name)
  );
}

function matchesPattern(pattern: string, name: string): boolean {
  return pattern === '*' || pattern === name || (pattern.startsWith('*.') && name.endsWith(pattern.slice(1)));
}
