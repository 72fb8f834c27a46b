/** Loads node:tls on first use. It takes 4 ms and 4 MB, and most brokers have no TLS. */
export function lazyTls(): typeof import('node:tls') {
  return process.getBuiltinModule('node:tls');
}
