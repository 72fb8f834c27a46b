/**
 * Kafka's reserved directory id for new replicas on a broker with several directories. The broker later chooses the directory of each
 * replica.
 */
export const unassignedDirectory = 'AAAAAAAAAAAAAAAAAAAAAQ';
/** Kafka's reserved directory id for replicas in a failed directory. */
export const lostDirectory = 'AAAAAAAAAAAAAAAAAAAAAg';

/** True for directory ids that Kafka reserves: the first 15 of 16 bytes are zero. */
export function isReservedDirectory(id: string): boolean {
  return id.startsWith('AAAAAAAAAAAAAAAAAAAA');
}
