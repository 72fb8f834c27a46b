import { once } from 'node:events';
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import type { FastifyReply } from 'fastify';
import { expect, test } from 'vitest';
import { RecordUpload, type RecordUploadOptions } from './record-upload.ts';
import { UploadResponse } from './upload-response.ts';

test('an upload ends without an error if the client disconnected before it started', async () => {
  const body = new IncomingMessage(new Socket());
  body.destroy();
  await once(body, 'close');
  const context = { closing: new AbortController().signal, clock: { after: () => ({ cancel() {} }) }, memory: { release() {} } };

  const reply = { raw: new ServerResponse(body), getHeaders: () => ({}), hijack() {} } as unknown as FastifyReply;

  const upload = new RecordUpload(body, new UploadResponse(reply), { context } as unknown as RecordUploadOptions);

  await expect(upload.run()).resolves.toBeUndefined();
});
