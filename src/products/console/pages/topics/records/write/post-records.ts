import { KafkaHttpError } from '#http/client/index.ts';
import { baseUrl } from '../../../../connection/base-url.ts';
import { fetchAsUser } from '../../../../login/session.ts';
import { pathOf } from '../../../../router.tsx';

/**
 * Writes records that are given as JSON text. The server encodes them with a schema. Bypasses the API client, which takes only parsed JSON,
 * because parsing rounds large numbers.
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
    // Do not wrap a single record in an array, so that an error message does not mention an array index.
    body: records.length === 1 ? records[0]! : `[${records.join(',')}]`,
  });
  const result = await response.json();
  if (!response.ok) throw new KafkaHttpError(result);
  return [result].flat();
}
