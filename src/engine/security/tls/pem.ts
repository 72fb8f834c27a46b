import { readByteOrderMark } from '#text';

/** A block of a PEM file, such as a certificate. */
const pemBlock = /-+BEGIN ([A-Z0-9 ]+?)-+([\s\S]*?)-+END \1-+/g;

/**
 * Restores the line breaks of PEM text. Settings and environment variables often hold a certificate or key on a single line, which Kafka
 * accepts and OpenSSL does not.
 */
export function normalizePem(text: string): string {
  const blocks = [...text.matchAll(pemBlock)].map(([block, label, body]) => {
    // Old encrypted keys have headers such as DEK-Info, which need their own line breaks.
    if (body!.includes(':')) return block;
    return toPem(label!, body!.replace(/\s+/g, ''));
  });
  return blocks.join('\n');
}

export function toPem(label: string, base64: string): string {
  return `-----BEGIN ${label}-----\n${base64.replace(/.{64}(?=.)/g, '$&\n')}\n-----END ${label}-----`;
}

/** Decodes a PEM file. The text around its blocks may have any encoding, because only the blocks count (RFC 7468). */
export function decodePem(bytes: Uint8Array): string {
  return new TextDecoder(readByteOrderMark(bytes).encoding).decode(bytes).replaceAll(/\r\n?/g, '\n');
}
