/** Prints an event of a group member, in the format of test/compatibility/clients/README.md. */
export function printEvent(what: 'assigned' | 'revoked' | 'record' | 'committed', ...words: readonly unknown[]): void {
  console.log(what, Date.now(), ...words.map(String));
}

/** Formats partitions as a list, or as a placeholder if there are none. */
export function formatPartitions(partitions: Iterable<number>): string {
  return [...partitions].sort((a, b) => a - b).join() || '-';
}
