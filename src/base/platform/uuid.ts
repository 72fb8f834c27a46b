/**
 * Creates a random UUID (version 4) in Kafka's text form. If the text starts with '-', generates a new UUID. The result is never one of
 * Kafka's reserved ids, because the version bits of those ids are 0.
 */
export function createUuid(bytes: (length: number) => Buffer): string {
  for (;;) {
    const id = bytes(16);
    id[6] = (id[6]! & 0x0f) | 0x40;
    id[8] = (id[8]! & 0x3f) | 0x80;
    const text = id.toString('base64url');
    if (!text.startsWith('-')) return text;
  }
}
