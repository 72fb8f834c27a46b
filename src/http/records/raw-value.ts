import { HttpProblem } from '../errors/problem.ts';

const formType = 'application/x-www-form-urlencoded';

/** Rejects `curl -F`, whose body has more than the value. */
export function rejectForm(type: string): void {
  if (type !== 'multipart/form-data') return;
  const hint = 'Send the content of the file as the body. With curl, use --data-binary @FILE instead of -F, and set the Content-Type.';
  throw new HttpProblem(415, 'UNSUPPORTED_MEDIA_TYPE', 'The Content-Type multipart/form-data is not supported.', { details: { hint } });
}

/**
 * Checks a body that is the value of a record. Rejects JSON without a matching type, because the client probably meant to send records:
 * `curl -d '{...}'` sends JSON with the type of a form, and `curl -T orders.ndjson` sends no type.
 */
export function checkRawValue(type: string, body: Buffer): void {
  if (type !== '' && type !== formType) return;
  if (body.length === 0) {
    const hint = 'To write an empty value, set the Content-Type to text/plain.';
    throw new HttpProblem(400, 'INVALID_REQUEST', 'The body is empty.', { details: { hint } });
  }
  if (!/^\s*[[{]/.test(body.toString('latin1', 0, 100))) return;
  if (type === formType)
    throw new HttpProblem(415, 'UNSUPPORTED_MEDIA_TYPE', 'The body looks like JSON, but its Content-Type is that of a form.');
  const hint = 'Set it to application/json, or to application/x-ndjson for one record per line.';
  throw new HttpProblem(415, 'UNSUPPORTED_MEDIA_TYPE', 'The body looks like JSON, but the Content-Type is missing.', { details: { hint } });
}
