import { type CopyProgress, KafkaHttpError } from '#http/client/index.ts';
import { api } from '../../../api.ts';

/**
 * Lets the server copy the records of a topic, or continue an earlier copy. Resolves only if the server says that the copy is complete.
 * @param signal stops the copy
 */
export async function requestCopy(topic: string, to: string, signal: AbortSignal, onProgress: (line: CopyProgress) => void): Promise<void> {
  const response = await api.copyRecords({ topic, to }, { signal });
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let last: CopyProgress | undefined;
  for (let rest = '', chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (rest + chunk.value).split('\n');
    rest = lines.pop()!;
    if (lines.length > 0) onProgress((last = JSON.parse(lines.at(-1)!) as CopyProgress));
  }
  if (last?.error !== undefined) throw new KafkaHttpError(last.error);
  if (!last?.complete) throw new Error('The server has stopped before the copy was complete. Press Continue.');
  // The group is no longer needed, and its offsets would look like lag. The user may lack the right to delete it.
  await api.deleteGroup({ group: last.group }).catch(() => {});
}
