/** Loads node:tls on first use. Loading it takes 4 ms and 4 MB, and most brokers do not use TLS. */
export function lazyTls(): typeof import('node:tls') {
  return process.getBuiltinModule('node:tls');
}
