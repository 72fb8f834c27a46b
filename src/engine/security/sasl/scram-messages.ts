/** A nonce is printable ASCII (RFC 5802). Its length is limited, because the response repeats it. Clients use up to 130 characters. */
const noncePattern = /^[!-~]{1,1024}$/;

/** The first message of a SCRAM client (RFC 5802, section 7). */
export interface ClientFirstMessage {
  /** The user to act as. Empty if it is the authenticated user. */
  readonly authorizationId: string;
  readonly user: string;
  readonly nonce: string;
  /** The message without the GS2 header. It is part of the signed text. */
  readonly bare: string;
  /** Whether the user name is the id of a delegation token (KIP-48). */
  readonly isToken: boolean;
}

export interface ClientFinalMessage {
  readonly nonce: string;
  readonly proof: Buffer;
  readonly withoutProof: string;
}

/**
 * Parses the first SCRAM message of a client. Returns undefined if the message is invalid, or if it requires channel binding, which Kafka
 * does not support.
 */
export function parseClientFirst(bytes: Buffer): ClientFirstMessage | undefined {
  const text = bytes.toString();
  const [binding, authorization = '', userField, nonceField, ...extensions] = text.split(',');
  if (binding !== 'n' && binding !== 'y') return undefined;
  const authorizationId = authorization === '' ? '' : decodeName(readField('a', authorization));
  const user = decodeName(readField('n', userField));
  const nonce = readField('r', nonceField);
  if (authorizationId === undefined || !user || nonce === undefined || !noncePattern.test(nonce)) return undefined;
  const bare = text.slice(binding.length + authorization.length + 2);
  return { authorizationId, user, nonce, bare, isToken: extensions.includes('tokenauth=true') };
}

/**
 * Parses the final message of a SCRAM client. Returns undefined if the message is invalid. The channel binding attribute `c` is not checked
 * separately, because the client's proof covers it and channel binding is not used.
 */
export function parseClientFinal(bytes: Buffer): ClientFinalMessage | undefined {
  const text = bytes.toString();
  const proofAt = text.lastIndexOf(',p=');
  const withoutProof = text.slice(0, Math.max(proofAt, 0));
  const [binding, nonceField] = withoutProof.split(',');
  const nonce = readField('r', nonceField);
  if (readField('c', binding) === undefined || !nonce) return undefined;
  return { nonce, proof: Buffer.from(text.slice(proofAt + 3), 'base64'), withoutProof };
}

function readField(key: string, field: string | undefined): string | undefined {
  return field?.startsWith(`${key}=`) ? field.slice(2) : undefined;
}

/** Decodes the escapes of ',' and '='. Returns undefined for other escapes. */
function decodeName(name: string | undefined): string | undefined {
  if (name === undefined || /=(?!2C|3D)/.test(name)) return undefined;
  return name.replaceAll('=2C', ',').replaceAll('=3D', '=');
}
