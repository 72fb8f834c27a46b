import { KafkaHttpError } from '#http/client/index.ts';
import { baseUrl } from '../../../../connection/base-url.ts';
import { fetchAsUser } from '../../../../login/session.ts';
import { pathOf } from '../../../../router.tsx';

/**
 * Writes records that are given as JSON text, for the server to encode with a schema. Does not use the API client, because that client
 * takes only parsed JSON, and parsing rounds large numbers.
 * @throws KafkaHttpError
 */
export async function postRecords(
  topic: string,
  records: readonly string[],
  { query = {}, headers }: Partial<Record<'query' | 'headers', Record<string, string>>>,
): Promise<{ readonly partition: number; readonly offset: number | string }[]> {
  const response = await fetchAsUser(`${baseUrl}/v1${pathOf('topics', topic, 'records')}?${new URLSearchParams(query)}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    // Send a single record without an array, so that its error does not mention an index.
    body: records.length === 1 ? records[0]! : `[${records.join(',')}]`,
  });
  const result = await response.json();
  if (!response.ok) throw new KafkaHttpError(result);
  return [result].flat();
}
